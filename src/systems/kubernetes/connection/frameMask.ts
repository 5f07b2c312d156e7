// The editor's Node.js 24 can't mask frames natively, so ws masks each byte that it sends in a loop. That takes four
// times as long as this file: over 5 CPU seconds for each GiB that is restored. The build gives ws this file in place
// of the native package `bufferutil`. It masks four bytes at a time (RFC 6455, section 5.3). Node.js 26 never loads it.

export function mask(
  source: Buffer,
  key: Buffer,
  output: Buffer,
  offset: number,
  length: number,
): void {
  source.copy(output, offset, 0, length);
  unmask(output.subarray(offset, offset + length), key);
}

export function unmask(bytes: Buffer, key: Buffer): void {
  const keyAt = (at: number) => key.readUInt8(at % 4);
  const maskBytes = (from: number, to: number) => {
    for (let at = from; at < to; at++) bytes[at] = bytes.readUInt8(at) ^ keyAt(at);
  };
  // Words must begin at a multiple of four.
  const start = Math.min(bytes.length, -bytes.byteOffset & 3);
  const count = (bytes.length - start) >>> 2;
  maskBytes(0, start);
  maskBytes(start + 4 * count, bytes.length);
  if (count === 0) return;
  const [word = 0] = new Int32Array(Uint8Array.from(key, (_, at) => keyAt(start + at)).buffer);
  maskWords(new Int32Array(bytes.buffer, bytes.byteOffset + start, count), word);
}

function maskWords(words: Int32Array, key: number): void {
  const { length } = words;
  for (let at = 0; at < length; at++) words[at] = (words[at] ?? 0) ^ key;
}
