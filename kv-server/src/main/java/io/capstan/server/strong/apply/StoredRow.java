package io.capstan.server.strong.apply;

/** The expiry of a stored row, or 0 if it has none, and its encoded size. */
record StoredRow(long expiryMillis, int bytes) {
  static final StoredRow ABSENT = new StoredRow(0, 0);
}
