package io.capstan.server.eventual.merkle;

import static io.capstan.server.eventual.merkle.MerkleTree.LEAF_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The nodes of one Merkle tree in a {@link TreeFile}. Every fourth level is stored, and then the
 * leaves, so a comparison reads one block per step of its descent. A block has 16 nodes and a
 * CRC-32C, which also covers the tree's root and the block's position. Thread-safe.
 *
 * @param saved the state of the tree when it was saved
 */
record SavedTree(MerkleTree.Summary saved, Source source) {

  private static final int BLOCK_BITS = MerkleTree.BITS_MIN;
  private static final int BLOCK_NODES = 1 << BLOCK_BITS;
  private static final int NODES_BYTES = BLOCK_NODES * LEAF_BYTES;
  private static final int BLOCK_BYTES = NODES_BYTES + Integer.BYTES;

  /** A reader of the output of {@link #write}. */
  interface Source {
    byte[] read(int offset, int length) throws IOException;
  }

  /** Returns the stored size of a tree. */
  static int bytes(MerkleTree.Summary tree) {
    return tree.total().rows() == 0
        ? 0
        : (firstBlock(tree.bits()) + blocks(tree.bits())) * BLOCK_BYTES;
  }

  /** Writes a tree that has its leaves and no longer changes. */
  static void write(MerkleTree tree, ByteBuffer out) {
    MerkleTree.Summary summary = tree.summary();
    int level = 0;
    while (summary.total().rows() > 0 && level < summary.bits()) {
      level = Math.min(level + BLOCK_BITS, summary.bits());
      for (int block = 0; block < blocks(level); block++) {
        ByteBuffer nodes = out.slice(out.position(), NODES_BYTES);
        for (int i = 0; i < BLOCK_NODES; i++) {
          Leaf node = tree.leaf((block * BLOCK_NODES + i) << (MerkleTree.BITS_MAX - level), level);
          out.putLong(node.high()).putLong(node.low());
        }
        out.putInt(checksum(summary, firstBlock(level) + block, nodes));
      }
    }
  }

  /** Returns the two words of each leaf. */
  ByteBuffer leaves() throws IOException {
    return read(saved.bits(), 0, 1 << saved.bits());
  }

  /** Returns the nodes that a request asks for, in order, with one read per subrange. */
  List<Leaf> nodes(MerkleRequest request) throws IOException {
    int depth = request.subranges().bits() + request.below();
    int level = Math.min(saved.bits(), ((depth - 1) / BLOCK_BITS + 1) * BLOCK_BITS);
    int perSubrange = 1 << (level - request.subranges().bits());
    List<Leaf> nodes = new ArrayList<>();
    for (int subrange : request.subranges().numbers().stream().toArray()) {
      ByteBuffer stored = read(level, subrange * perSubrange, perSubrange);
      while (stored.hasRemaining()) {
        Leaf sum = new Leaf(depth, 0, 0);
        for (int i = 0; i < 1 << (level - depth); i++) {
          sum = sum.plus(new Leaf(level, stored.getLong(), stored.getLong()));
        }
        nodes.add(sum);
      }
    }
    return nodes;
  }

  /** Reads the nodes of a stored level that are below one node. */
  private ByteBuffer read(int level, int firstNode, int count) throws IOException {
    int first = firstBlock(level) + firstNode / BLOCK_NODES;
    int blocks = Math.max(1, count / BLOCK_NODES);
    ByteBuffer in = ByteBuffer.wrap(source.read(first * BLOCK_BYTES, blocks * BLOCK_BYTES));
    ByteBuffer nodes = ByteBuffer.allocate(blocks * NODES_BYTES);
    for (int i = 0; i < blocks; i++) {
      ByteBuffer block = in.slice(i * BLOCK_BYTES, NODES_BYTES);
      if (checksum(saved, first + i, block) != in.getInt(i * BLOCK_BYTES + NODES_BYTES)) {
        throw new IOException("block " + (first + i) + " has a wrong checksum");
      }
      nodes.put(block);
    }
    return nodes.slice((firstNode % BLOCK_NODES) * LEAF_BYTES, count * LEAF_BYTES);
  }

  private static int blocks(int level) {
    return 1 << (level - BLOCK_BITS);
  }

  private static int firstBlock(int level) {
    int first = 0;
    for (int above = BLOCK_BITS; above < level; above += BLOCK_BITS) {
      first += blocks(above);
    }
    return first;
  }

  private static int checksum(MerkleTree.Summary tree, int block, ByteBuffer nodes) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, tree.total().high() + block));
    crc.update(nodes.duplicate());
    return (int) crc.getValue();
  }
}
