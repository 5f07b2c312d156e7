const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN = [0x5b, 0x7b];
const CLOSE = [0x5d, 0x7d];
const NULL = 'null';

/**
 * Counts the items of a streamed JSON array or object in constant memory. `null` counts as an empty list.
 *
 * @param onItem gets the text of each item
 * @returns undefined for other JSON, or if the input is incomplete or has trailing data
 * @throws the error of the stream
 */
export async function countJsonItems(
  stream: AsyncIterable<Uint8Array>,
  onItem?: (text: string) => void,
): Promise<number | undefined> {
  let depth = 0;
  let inString = false;
  let escaped = false;
  let commas = 0;
  let hasItems = false;
  let closed = false;
  let topLevelText = '';
  /** What earlier chunks have of the current item. */
  const itemParts: Uint8Array[] = [];

  for await (const chunk of stream) {
    let itemStart = 0;
    const endItem = (end: number) => {
      onItem?.(Buffer.concat([...itemParts.splice(0), chunk.subarray(itemStart, end)]).toString());
      itemStart = end + 1;
    };
    for (let at = 0; at < chunk.length; at++) {
      if (escaped) {
        escaped = false;
        continue;
      }
      if (inString) {
        // Most of a list is strings, and `indexOf` skips them many times faster than this loop.
        const quote = chunk.indexOf(QUOTE, at);
        const end = quote < 0 ? chunk.length : quote;
        if (quote < 0) escaped = endsInEscape(chunk, at, end);
        else inString = endsInEscape(chunk, at, end);
        at = end;
        continue;
      }
      const byte = chunk[at] ?? 0;
      if (byte <= 0x20) continue;
      if (OPEN.includes(byte)) {
        if (closed) return undefined;
        if (depth === 0) itemStart = at + 1;
        if (depth === 1) hasItems = true;
        depth++;
      } else if (CLOSE.includes(byte)) {
        depth--;
        closed = depth === 0;
        if (closed && hasItems) endItem(at);
      } else if (depth === 0) {
        if (topLevelText.length < NULL.length) topLevelText += String.fromCharCode(byte);
        else return undefined;
      } else if (byte === COMMA) {
        if (depth !== 1) continue;
        commas++;
        endItem(at);
      } else {
        if (depth === 1) hasItems = true;
        inString = byte === QUOTE;
      }
    }
    if (onItem && depth > 0) itemParts.push(chunk.subarray(itemStart));
  }
  if (!closed) return topLevelText === NULL ? 0 : undefined;
  if (topLevelText !== '' || inString) return undefined;
  return hasItems ? commas + 1 : 0;
}

/** Whether a range ends with an odd number of backslashes. */
function endsInEscape(bytes: Uint8Array, start: number, end: number): boolean {
  let first = end;
  while (first > start && bytes[first - 1] === BACKSLASH) first--;
  return (end - first) % 2 === 1;
}
