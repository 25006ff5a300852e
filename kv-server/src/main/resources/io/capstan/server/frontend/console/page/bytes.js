// Pure conversions between text and the bytes of keys and values.

const DECODER = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});

/** Control characters, and invisible characters that can reorder or disguise the text around them. */
const INVISIBLE = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}\u200b\ufeff]/gu;

const hex = byte => byte.toString(16).padStart(2, '0');
const isPrintable = byte => byte >= 0x20 && byte < 0x7f;

export const utf8 = text => new TextEncoder().encode(text);
export const fromBase64 = text => Uint8Array.from(atob(text), character => character.charCodeAt(0));
export const equal = (a, b) => a.length === b.length && a.every((byte, i) => byte === b[i]);

/** Returns the bytes as text, or null if they are not valid UTF-8. */
export function decode(bytes) {
  try {
    return DECODER.decode(bytes);
  } catch {
    return null;
  }
}

/** Encodes bytes for a path segment or a query parameter. */
export function percentEncode(bytes) {
  return Array.from(bytes, byte => (
    isPrintable(byte) ? encodeURIComponent(String.fromCharCode(byte)) : `%${hex(byte)}`)).join('');
}

/** Returns one line of text, with backslashes doubled and unprintable bytes written as \xNN. */
export function escapeBytes(bytes) {
  const escapeAll = part => Array.from(part, byte => `\\x${hex(byte)}`).join('');
  const text = decode(bytes);
  if (text !== null) {
    return text.replaceAll('\\', '\\\\').replace(INVISIBLE, character => escapeAll(utf8(character)));
  }
  return Array.from(bytes, byte => (
    isPrintable(byte) ? String.fromCharCode(byte).replace('\\', '\\\\') : escapeAll([byte]))).join('');
}

/** Reverses escapeBytes. A backslash that starts no escape sequence is taken literally. */
export function unescapeBytes(text) {
  return Uint8Array.from(text.split(/(\\\\|\\x[0-9a-fA-F]{2})/).flatMap((part, i) => {
    if (i % 2 === 0) {
      return [...utf8(part)];
    }
    return part === '\\\\' ? [...utf8('\\')] : [parseInt(part.slice(2), 16)];
  }));
}

/** Formats bytes as lines of an offset, `width` hexadecimal bytes, and their ASCII characters. */
export function hexDump(bytes, width) {
  return Array.from({length: Math.ceil(bytes.length / width)}, (_, i) => {
    const line = [...bytes.subarray(i * width, (i + 1) * width)];
    const offset = (i * width).toString(16).padStart(4, '0');
    const ascii = line.map(byte => (isPrintable(byte) ? String.fromCharCode(byte) : '.')).join('');
    return `${offset}  ${line.map(hex).join(' ').padEnd(3 * width)} ${ascii}`;
  }).join('\n');
}

/** Shortens text to about `length` characters, without splitting a surrogate pair. */
export function truncate(text, length) {
  return text.length > length ? `${text.slice(0, length).replace(/[\ud800-\udbff]$/, '')}…` : text;
}
