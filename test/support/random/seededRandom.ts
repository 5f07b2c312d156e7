/** A random generator that returns the same values for the same seed. */
export class SeededRandom {
  private state: number;

  constructor(seed: number) {
    this.state = (seed * 2_654_435_761) >>> 0;
    // Skips the first values, which are similar for neighboring seeds.
    for (let i = 0; i < 4; i++) this.word();
  }

  /** 32 random bits (mulberry32). */
  word(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.state ^ (this.state >>> 15), this.state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return (mixed ^ (mixed >>> 14)) >>> 0;
  }

  /** Returns an integer from 0 up to, but excluding, `end`. */
  below(end: number): number {
    return this.word() % end;
  }

  between(first: number, last: number): number {
    return first + this.below(last - first + 1);
  }

  /** @param share from 0 to 1 */
  chance(share: number): boolean {
    return this.word() < share * 2 ** 32;
  }

  pick<T>(list: readonly [T, ...T[]]): T {
    return list[this.below(list.length)] ?? list[0];
  }

  /** Returns a random subset in the original order. */
  subset<T>(list: readonly T[], share = 0.4): T[] {
    return list.filter(() => this.chance(share));
  }

  times<T>(first: number, last: number, make: (index: number) => T): T[] {
    return Array.from({ length: this.between(first, last) }, (_, index) => make(index));
  }

  bytes(length: number): Buffer {
    return Buffer.from(Array.from({ length }, () => this.below(256)));
  }

  /** Returns a text that programs often mishandle. */
  text(): string {
    return this.pick(UNUSUAL_TEXTS) + (this.chance(0.5) ? String(this.below(1000)) : '');
  }

  /** Labels or metadata with simple names and odd values. */
  labels(values = () => this.text()): Record<string, string> {
    const names = ['tier', 'com.example.team', 'x-1', 'UPPER', 'a.b/c'];
    return Object.fromEntries(this.subset(names).map((name) => [name, values()]));
  }
}

const UNUSUAL_TEXTS = [
  '',
  'plain',
  'two words',
  ' blanks around ',
  'a=b',
  'a:b:c',
  '"quoted"',
  "it's",
  '`$(id)`',
  '${HOME}',
  '%s%n',
  '%2F',
  'back\\slash',
  'line\nbreak',
  'tab\there',
  'null',
  'true',
  '0x10',
  '007',
  '-1',
  '~',
  '#no comment',
  '{"json": [1, 2]}',
  '<b>&amp;</b>',
  'größe',
  'e\u0301',
  '日本語',
  '🗄️',
  '\u202eright to left',
  '@here',
  '*',
  '- item',
  '&anchor',
  '!tag',
  '9'.repeat(30),
] as [string, ...string[]];
