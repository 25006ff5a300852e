package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.rocksdb.CompactionPlan.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

/** The SST files of one open database, cached until they change. Thread-safe. */
final class RocksTables {
  private long version = -1;
  private List<Table> tables = List.of();

  synchronized List<Table> of(RocksDB db) throws RocksDBException {
    long current = db.getLongProperty("rocksdb.current-super-version-number");
    if (current != version) {
      tables = read(db);
      version = current;
    }
    return tables;
  }

  private static List<Table> read(RocksDB db) throws RocksDBException {
    // getPropertiesOfTablesInRange is unusable: in rocksdbjni 11.8.1 it returns the wrong object.
    Map<String, TableProperties> properties = db.getPropertiesOfAllTables();
    List<Table> tables = new ArrayList<>();
    for (LiveFileMetaData file : db.getLiveFilesMetaData()) {
      TableProperties table = properties.get(file.path() + file.fileName());
      tables.add(
          new Table(
              file.level(),
              ByteString.copyFrom(file.smallestKey()),
              ByteString.copyFrom(file.largestKey()),
              file.size(),
              table == null ? file.size() : table.getRawKeySize() + table.getRawValueSize()));
    }
    return List.copyOf(tables);
  }
}
