// Indentation of JSON text. It changes only white space, because JSON.stringify would round large
// numbers, reorder numeric names and drop repeated ones.

const TOKENS = /"[^"\\]*(?:\\[^][^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;
const DEPTH_MAX = 20;

/** Returns an indented object or array, or null for other text. Stops once it exceeds `length`. */
export function formatJson(text, length) {
  if (!isContainer(text)) {
    return null;
  }
  let formatted = '';
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
  for (const [token] of text.matchAll(TOKENS)) {
    if (formatted.length > length) {
      break;
    }
    if (token === '{' || token === '[') {
      depth++;
      formatted += token + newLine();
    } else if (token === '}' || token === ']') {
      depth--;
      formatted += newLine() + token;
    } else if (token === ',') {
      formatted += token + newLine();
    } else {
      formatted += token === ':' ? ': ' : token;
    }
  }
  return formatted;
}

function isContainer(text) {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}
