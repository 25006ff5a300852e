let lastMillis = 0;
let sequence = 0;
let timePart = "";

/** Returns an ascending UUID of version 7. In an EVENTUAL keyspace, it becomes the write's stamp. */
export function idempotencyKey(): string {
  const now = Date.now();
  // After the clock was set back by much, nodes would refuse keys that continue from the old time.
  const restart = now > lastMillis || now < lastMillis - 5000;
  if (restart || ++sequence > 0xfff) {
    lastMillis = restart ? now : lastMillis + 1;
    sequence = 0;
    const hex = lastMillis.toString(16).padStart(12, "0");
    timePart = `${hex.slice(0, 8)}-${hex.slice(8)}-`;
  }
  return timePart + (0x7000 + sequence).toString(16) + crypto.randomUUID().slice(18);
}

/** Returns 32 random hexadecimal digits. */
export function randomId(): string {
  return crypto.getRandomValues(new Uint8Array(16)).toHex();
}
