import { createHash } from 'node:crypto';
import { isCancellation, throwIfCancelled } from '../../core/errors';
import { untilCancelled } from '../../core/untilCancelled';

export interface Token {
  value: string;
  /** Milliseconds since 1970. Omitted if the expiry is unknown. */
  expires?: number;
}

/** Requests a new token, e.g. by logging in. All waiting callers share the request, so it can't be cancelled. */
type AskToken = () => Promise<Token>;

/** Caches a token in memory. It is requested on first use, and again shortly before it expires. */
export class TokenKeeper {
  #asked: Promise<Token> | undefined;

  /**
   * @param margin how many milliseconds before its expiry a token is no longer used
   * @param now milliseconds since 1970; lets tests control the time
   */
  constructor(
    private readonly ask: AskToken,
    private readonly margin: number,
    private readonly now: () => number = Date.now,
  ) {}

  /** Returns a token that stays valid for a while. Concurrent callers share one request. */
  async get(signal: AbortSignal): Promise<string> {
    throwIfCancelled(signal);
    const asked = this.#asked;
    const held = await this.#next(signal);
    if (held.expires === undefined || held.expires - this.margin > this.now()) return held.value;
    // A new token is used even if its lifetime is shorter than the margin.
    if (asked === undefined) return held.value;
    if (this.#asked === asked) this.#asked = undefined;
    return (await this.#next(signal)).value;
  }

  /** Discards a rejected token, so that the next caller gets a new one. */
  async drop(value: string): Promise<void> {
    const asked = this.#asked;
    const held = await asked?.catch(() => undefined);
    if (held?.value === value && this.#asked === asked) this.#asked = undefined;
  }

  /** Returns the cached token or waits for the request. A failure is not cached. */
  async #next(signal: AbortSignal): Promise<Token> {
    const asked = (this.#asked ??= this.ask());
    try {
      return await untilCancelled(asked, signal);
    } catch (error) {
      if (this.#asked === asked && !isCancellation(error)) this.#asked = undefined;
      throw error;
    }
  }
}

/** Shared within the process, by credentials and address, because a token outlives an operation. */
const keepers = new Map<string, TokenKeeper>();

/**
 * Returns the shared cache for these credentials.
 *
 * @param credentials everything that identifies the login, including the address; only a hash is kept
 */
export function sharedTokens(credentials: readonly string[], make: () => TokenKeeper): TokenKeeper {
  const key = createHash('sha256').update(JSON.stringify(credentials)).digest('hex');
  let keeper = keepers.get(key);
  if (keeper === undefined) {
    keeper = make();
    keepers.set(key, keeper);
  }
  return keeper;
}
