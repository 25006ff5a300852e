// Usage: node client.mjs http://127.0.0.1:7600 http://127.0.0.1:7601 ...    (needs Node.js 18)
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const nodes = process.argv.length > 2 ? process.argv.slice(2) : ['http://127.0.0.1:7600'];
let turn = 0, session;

// Sends each attempt to the next node. Retrying is safe because every write has an idempotency key.
async function call(method, path, { key, body } = {}) {
  const headers = { ...(session && { 'Capstan-Session': session }), ...(key && { 'Idempotency-Key': key }) };
  for (let attempt = 1, error; ; attempt++) {
    try {
      const url = `${nodes[turn++ % nodes.length]}/v1/keyspaces/strong/${path}`;
      const response = await fetch(url, { method, headers, body, signal: AbortSignal.timeout(12_000) });
      session = response.headers.get('Capstan-Session') ?? session;
      if (response.ok) return await response.text();
      ({ error } = await response.json());
    } catch (cause) {
      error = { outcome: 'unknown', cause }; // No complete response arrived.
    }
    if (error.code === 'ROW_ABSENT') return null;
    if (attempt === 30 || !(error.retryable || error.outcome === 'unknown')) {
      throw new Error(`${method} ${path} failed; a write may have been applied`, { cause: error });
    }
    await sleep(300);
  }
}

const greeting = `keys/greeting/${randomUUID()}`;
await call('PUT', `${greeting}?ttl=10min`, { key: randomUUID(), body: 'hello' });
for (const level of ['session', 'strong', 'eventual']) { // Only the eventual read may miss the write.
  console.log(`${level}: ${(await call('GET', `${greeting}?level=${level}`)) ?? '(absent)'}`);
}
const key = randomUUID();
for (const attempt of ['increment', 'retry']) { // The retry returns the first result and adds nothing.
  console.log(`${attempt}: ${JSON.parse(await call('POST', 'increment/visits?by=1', { key })).value}`);
}
