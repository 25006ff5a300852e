package io.capstan.server.core.index;

import com.google.protobuf.ByteString;
import io.capstan.index.FieldExtractor;
import io.capstan.log.v1.IndexConfig;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.ReverseRecord;
import java.util.List;

/**
 * The measure of the memory and time that a keyspace's indexes need, in approximate bytes. It
 * decides outcomes, so changing it needs a new log format.
 */
public record IndexWork(List<FieldExtractor> extractors, boolean hashTags) {
  /** An upper bound for the entries of one row in one index. */
  public static final int ROW_MAX = 5 * FieldExtractor.ROW_ENTRIES_BYTES_MAX;

  /** The work of a record beyond its bytes. */
  static final int RECORD = 64;

  /** The work of an encoding in a reverse record beyond its bytes. */
  private static final int ENCODING = 16;

  /** Parsing keeps no memory, so it weighs less. */
  private static final int PARSED_BYTES_PER_WORK = 8;

  public static IndexWork of(IndexConfig config) {
    IndexHead head = IndexHead.newBuilder().setConfig(config).build();
    return new IndexWork(KeyspaceIndexes.of(head).extractors(), config.getHashTags());
  }

  /** Returns the work of adding, or of removing, all entries of a row. Parses the value. */
  public long estimate(ByteString key, ByteString value) {
    long work = parsing(value);
    for (FieldExtractor extractor : extractors) {
      List<ByteString> encodings = extractor.extract(key, value).values();
      work += entries(key, encodings) + (long) ENCODING * encodings.size();
    }
    return work;
  }

  long parsing(ByteString value) {
    return (long) extractors.size() * value.size() / PARSED_BYTES_PER_WORK;
  }

  /** Returns the work of writing or deleting a row's entries in one index. */
  long entries(ByteString key, List<ByteString> encodings) {
    long work = 0;
    for (ByteString encoding : encodings) {
      long entry = (long) RECORD + key.size() + encoding.size();
      work += hashTags ? 2 * entry + key.size() : entry; // A tag is at most as long as its key.
    }
    return work;
  }

  static long of(ReverseRecord record) {
    long work = record.getSerializedSize();
    for (ReverseRecord.Part part : record.getPartsList()) {
      work += (long) ENCODING * part.getEncodingsCount();
    }
    return work;
  }
}
