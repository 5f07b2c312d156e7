import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { MASK } from '../util/redact';
import { encodeText, skimText } from '../util/textEncoding';
import { findSecrets } from './findSecrets';
import type { Span } from './values';

/** Bytes are masked in windows of this size, which limits the memory. */
const WINDOW_BYTES = 1 << 20;
/** How much is read before and after a window, for a secret that crosses its border. More than any private key. */
const MARGIN_BYTES = 1 << 15;

/** Masks the secrets in a text of any syntax, and keeps the rest as it is. JSON stays valid. */
export function maskText(text: string): string {
  return withMasks(text, findSecrets(text), 0, text.length);
}

/** As `maskText`, for UTF-16 with its mark and any encoding that extends ASCII. Returns the same buffer if it has no secrets. */
export function maskBytes(bytes: Buffer): Buffer {
  const mark = getBOMEncoding(bytes);
  if (mark === null || mark === 'utf-8') return maskInWindows(bytes);
  const text = Buffer.from(skimText(bytes));
  const masked = maskInWindows(text);
  // Another program may have appended ASCII.
  return maskInWindows(masked === text ? bytes : encodeText({ text: masked.toString(), mark }));
}

function maskInWindows(bytes: Buffer): Buffer {
  const parts: Buffer[] = [];
  const masker = new StreamMasker((part) => parts.push(part));
  masker.push(bytes);
  masker.end();
  return masker.hasMasked ? Buffer.concat(parts) : bytes;
}

/** Masks bytes that arrive in blocks, in an encoding that extends ASCII. The result does not depend on their sizes. */
export class StreamMasker {
  hasMasked = false;
  /** In Latin-1, in which each character is one byte. */
  #pending = '';
  /** How much of it was already passed on. */
  #margin = 0;

  /** @param matters whether a window after the first has to be masked. The others are passed on as they are. */
  constructor(
    private readonly take: (masked: Buffer) => void,
    private readonly matters: (window: string) => boolean = () => true,
  ) {}

  push(block: Buffer): void {
    for (let at = 0; at < block.length; at += WINDOW_BYTES) {
      this.#pending += block.toString('latin1', at, at + WINDOW_BYTES);
      while (this.#pending.length >= this.#margin + WINDOW_BYTES + MARGIN_BYTES)
        this.#pass(this.#margin + WINDOW_BYTES);
    }
  }

  end(): void {
    if (this.#pending.length > this.#margin) this.#pass(this.#pending.length);
  }

  #pass(to: number): void {
    const text = this.#pending.slice(0, to + MARGIN_BYTES);
    const secrets = this.#margin === 0 || this.matters(text) ? findSecrets(text) : [];
    const masked = withMasks(text, secrets, this.#margin, to);
    this.hasMasked ||= masked !== text.slice(this.#margin, to);
    this.take(Buffer.from(masked, 'latin1'));
    this.#margin = Math.min(to, MARGIN_BYTES);
    this.#pending = this.#pending.slice(to - this.#margin);
  }
}

function withMasks(text: string, secrets: readonly Span[], from: number, to: number): string {
  let masked = '';
  let at = from;
  for (const [start, end, needsQuotes] of secrets) {
    if (end <= from || start >= to) continue;
    if (start >= from) masked += text.slice(at, start) + (needsQuotes ? `"${MASK}"` : MASK);
    at = end;
  }
  return masked + text.slice(at, to);
}
