/** Returns the first 32 bits of the fractional part. */
const fractionBits = (root: number) => ((root % 1) * 2 ** 32) | 0;
const rotate = (word: number, by: number) => (word >>> by) | (word << (32 - by));

const PRIMES: number[] = [];
for (let n = 2; PRIMES.length < 64; n++) {
  let divisor = 2;
  while (divisor * divisor <= n && n % divisor !== 0) divisor++;
  if (divisor * divisor > n) PRIMES.push(n);
}
const ROUND_CONSTANTS = PRIMES.map((prime) => fractionBits(Math.cbrt(prime)));

/**
 * Returns the SHA-256 (FIPS 180-4) of a short text in hex, for a file's name. Loading node:crypto for it would take a
 * tenth of the time of `list`. Use node:crypto for everything else.
 */
export function smallSha256(text: string): string {
  const length = Buffer.byteLength(text);
  const padded = Buffer.alloc(Math.ceil((length + 9) / 64) * 64);
  padded.write(text);
  padded[length] = 0x80;
  padded.writeUInt32BE(length * 8, padded.length - 4);
  let hash = PRIMES.slice(0, 8).map((prime) => fractionBits(Math.sqrt(prime)));
  for (let at = 0; at < padded.length; at += 64) hash = addBlock(hash, padded.subarray(at));
  return hash.map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
}

function addBlock(hash: readonly number[], block: Buffer): number[] {
  const words: number[] = [];
  const back = (by: number) => words[words.length - by] ?? 0;
  while (words.length < 16) words.push(block.readInt32BE(words.length * 4));
  while (words.length < 64) {
    const x = back(15);
    const y = back(2);
    const s0 = rotate(x, 7) ^ rotate(x, 18) ^ (x >>> 3);
    const s1 = rotate(y, 17) ^ rotate(y, 19) ^ (y >>> 10);
    words.push((back(16) + s0 + back(7) + s1) | 0);
  }
  let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = hash;
  words.forEach((word, round) => {
    const s0 = rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22);
    const s1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
    const t1 = h + s1 + ((e & f) ^ (~e & g)) + (ROUND_CONSTANTS[round] ?? 0) + word;
    const t2 = s0 + ((a & b) ^ (a & c) ^ (b & c));
    h = g;
    g = f;
    f = e;
    e = (d + t1) | 0;
    d = c;
    c = b;
    b = a;
    a = (t1 + t2) | 0;
  });
  return [a, b, c, d, e, f, g, h].map((word, at) => (word + (hash[at] ?? 0)) | 0);
}
