/** Bytes as a string with one character per byte, which sorts like the cluster's keys. */
export type Binary = string;

/** Bytes, or well-formed text that stands for its UTF-8 encoding. */
export type Data = string | Uint8Array<ArrayBuffer>;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const ASCII = /^\p{ASCII}*$/u;

export function utf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

export function toBytes(data: Data): Uint8Array<ArrayBuffer> {
  return typeof data === "string" ? encoder.encode(data) : data;
}

export function toBinary(data: Data): Binary {
  if (typeof data === "string" && data.length <= 4096 && ASCII.test(data)) return data;
  const bytes = toBytes(data);
  let binary = "";
  for (let i = 0; i < bytes.length; i += 8192) {
    binary += String.fromCharCode(...bytes.subarray(i, i + 8192));
  }
  return binary;
}

export function fromBinary(binary: Binary): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** Returns Base64 that needs no escaping in a URL. */
export function base64(binary: Binary): string {
  return btoa(binary).replace(/[+/=]/g, (c) => (c === "+" ? "-" : c === "/" ? "_" : ""));
}

export function fromBase64(text: string): Binary {
  return atob(text.replaceAll("-", "+").replaceAll("_", "/"));
}

/** Returns the field `name` or `name_base64` of a response. */
export function field(json: object, name: string): Data | undefined {
  const fields = json as Record<string, string | undefined>;
  const encoded = fields[`${name}_base64`];
  return encoded === undefined ? fields[name] : fromBinary(fromBase64(encoded));
}

export function keyOf(json: object): Binary {
  return toBinary(field(json, "key") ?? "");
}

/** Returns a request's value field. JSON would expand a control character to six bytes. */
export function valueField(value: Data): { value: string } | { value_base64: string } {
  return typeof value === "string" && !/[\p{Cc}]/u.test(value)
    ? { value }
    : { value_base64: toBytes(value).toBase64() };
}

/** Quotes a key for an error message. */
export function printed(key: Binary): string {
  return JSON.stringify(new TextDecoder().decode(fromBinary(key.slice(0, 200))));
}
