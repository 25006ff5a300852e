package io.capstan.ring;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.Set;

/**
 * A consistent hash ring on which each member has a number of positions (virtual nodes)
 * proportional to its weight (Karger et al., <em>Consistent Hashing and Random Trees</em>, 1997;
 * DeCandia et al., <em>Dynamo</em>, 2007, section 4.2). Immutable.
 *
 * <p>A position is the hash of the member's id, '#', the position's number, and the seed as eight
 * bytes. It depends on nothing else, so adding or removing a member does not move the others.
 */
public final class Ring {
  private static final int POSITIONS_PER_WEIGHT = 128;

  private final List<Position> positions;
  private final List<Member> members;

  private Ring(List<Position> positions, List<Member> members) {
    this.positions = positions;
    this.members = members;
  }

  /**
   * Creates the ring of the given members, whose order does not matter.
   *
   * @throws IllegalArgumentException if two members have the same id
   */
  public static Ring of(Collection<Member> members, long seed) {
    Set<String> ids = new HashSet<>();
    List<Position> positions = new ArrayList<>();
    for (Member member : members) {
      if (!ids.add(member.id())) {
        throw new IllegalArgumentException("two members have the id " + member.id());
      }
      for (int i = 0; i < POSITIONS_PER_WEIGHT * member.weight(); i++) {
        positions.add(new Position(positionToken(member.id(), i, seed), member));
      }
    }
    positions.sort(Ring::compare);
    return new Ring(positions, List.copyOf(members));
  }

  /** Orders by token, then by member. A chain of comparators would box two tokens per call. */
  private static int compare(Position a, Position b) {
    return a.token() == b.token()
        ? a.member().id().compareTo(b.member().id())
        : Long.compareUnsigned(a.token(), b.token());
  }

  /** Returns the ring of one region's members, which keep their positions. */
  Ring within(String region) {
    return new Ring(
        positions.stream().filter(each -> each.member().region().equals(region)).toList(),
        RegionalPlacement.within(region, members));
  }

  List<Member> members() {
    return members;
  }

  /**
   * Returns each member once, in ring order starting at the token. The list is computed lazily and
   * is not thread-safe.
   */
  public List<Member> walk(long token) {
    return new Walk(firstAtOrAfter(token));
  }

  private final class Walk extends AbstractList<Member> implements RandomAccess {
    private final List<Member> visited = new ArrayList<>();
    private final Set<Member> seen = new HashSet<>();
    private int next;

    Walk(int start) {
      this.next = start;
    }

    @Override
    public Member get(int index) {
      Objects.checkIndex(index, size());
      while (visited.size() <= index) {
        Member member = positions.get(next % positions.size()).member();
        if (seen.add(member)) {
          visited.add(member);
        }
        next++;
      }
      return visited.get(index);
    }

    @Override
    public int size() {
      return members.size();
    }
  }

  private int firstAtOrAfter(long token) {
    int low = 0;
    int high = positions.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Long.compareUnsigned(positions.get(middle).token(), token) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static long positionToken(String id, int number, long seed) {
    byte[] name = (id + "#" + number).getBytes(StandardCharsets.UTF_8);
    return Token.of(ByteBuffer.allocate(name.length + Long.BYTES).put(name).putLong(seed).array());
  }

  private record Position(long token, Member member) {}
}
