package io.capstan.server.cluster.usage;

/**
 * The counted or estimated contents of a range of keys.
 *
 * @param expiringRows the part of {@code rows} that expires soon after the measurement
 * @param expiringBytes the same part of {@code bytes}
 * @param cost the work of reading the whole range, in bytes
 */
record Figures(double rows, double bytes, double expiringRows, double expiringBytes, double cost) {
  static final Figures NONE = new Figures(0, 0, 0, 0, 0);

  Figures plus(Figures more) {
    return new Figures(
        rows + more.rows,
        bytes + more.bytes,
        expiringRows + more.expiringRows,
        expiringBytes + more.expiringBytes,
        cost + more.cost);
  }

  Figures times(double factor) {
    return new Figures(
        rows * factor,
        bytes * factor,
        expiringRows * factor,
        expiringBytes * factor,
        cost * factor);
  }
}
