package bench.ycsb.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gte;
import static com.mongodb.client.model.Projections.include;
import static com.mongodb.client.model.Sorts.ascending;

import bench.Initializer;
import bench.mongodb.ReplicaSet;
import com.mongodb.ErrorCategory;
import com.mongodb.MongoWriteException;
import com.mongodb.client.FindIterable;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.Status;

/**
 * The YCSB binding for MongoDB. A record is a document whose {@code _id} is the key, and every
 * operation is one request. The property {@code seeds} lists the members. A failure throws.
 */
public final class MongodbBinding extends DB {
  private static final String KEY = "_id";

  /** The clients by seeds, which all threads share until the process exits. */
  private static final Map<String, MongoClient> CLIENTS = new ConcurrentHashMap<>();

  private MongoCollection<BsonDocument> records;

  @Initializer
  @Override
  public void init() {
    records =
        CLIENTS
            .computeIfAbsent(getProperties().getProperty("seeds"), ReplicaSet::connect)
            .getDatabase("bench")
            .getCollection(getProperties().getProperty("table", "usertable"), BsonDocument.class);
  }

  @Override
  public Status read(
      String table, String key, @Nullable Set<String> fields, Map<String, ByteIterator> result) {
    BsonDocument found = find(eq(key), fields).first();
    if (found == null) {
      return Status.NOT_FOUND;
    }
    result.putAll(decode(found));
    return Status.OK;
  }

  @Override
  @SuppressWarnings({"JdkObsolete", "NonApiType"}) // required by the YCSB API
  public Status scan(
      String table,
      String start,
      int count,
      @Nullable Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    find(gte(KEY, start), fields)
        .sort(ascending(KEY))
        .limit(count)
        .forEach(found -> result.add(decode(found)));
    return Status.OK;
  }

  private FindIterable<BsonDocument> find(Bson filter, @Nullable Set<String> fields) {
    return records.find(filter).projection(fields == null ? null : include(List.copyOf(fields)));
  }

  @Override
  public Status update(String table, String key, Map<String, ByteIterator> values) {
    BsonDocument change = new BsonDocument("$set", encode(values));
    return records.updateOne(eq(key), change).getMatchedCount() == 1 ? Status.OK : Status.NOT_FOUND;
  }

  /** Inserts, which is cheaper than an upsert. Only a reused cluster can already have the key. */
  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> values) {
    BsonDocument record = encode(values).append(KEY, new BsonString(key));
    try {
      records.insertOne(record);
    } catch (MongoWriteException e) {
      if (e.getError().getCategory() != ErrorCategory.DUPLICATE_KEY) {
        throw e;
      }
      records.replaceOne(eq(key), record);
    }
    return Status.OK;
  }

  @Override
  public Status delete(String table, String key) {
    return records.deleteOne(eq(key)).getDeletedCount() == 1 ? Status.OK : Status.NOT_FOUND;
  }

  private static BsonDocument encode(Map<String, ByteIterator> values) {
    BsonDocument document = new BsonDocument();
    values.forEach((name, value) -> document.put(name, new BsonBinary(value.toArray())));
    return document;
  }

  @SuppressWarnings("NonApiType") // required by the YCSB API
  private static HashMap<String, ByteIterator> decode(BsonDocument document) {
    HashMap<String, ByteIterator> values = new HashMap<>();
    document.forEach((name, value) -> {
      if (value.isBinary()) {
        values.put(name, new ByteArrayByteIterator(value.asBinary().getData()));
      }
    });
    return values;
  }
}
