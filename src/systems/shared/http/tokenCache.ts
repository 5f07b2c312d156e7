import { createHash } from 'node:crypto';
import { hasCode, isCancellation, throwIfCancelled } from '../../../core/errors';
import { untilCancelled } from '../../../core/util/untilCancelled';

export interface Token<Value = string> {
  value: Value;
  /** Milliseconds since 1970. Omitted if the expiry is unknown. */
  expires?: number;
}

/** Requests a new token, e.g. by logging in. All waiting callers share the request, so it can't be cancelled. */
type TokenSource<Value> = () => Promise<Token<Value>>;

/** Caches a token in memory. It is requested on first use, and again shortly before it expires. */
export class TokenCache<Value = string> {
  #cached: Promise<Token<Value>> | undefined;

  /**
   * @param margin how many milliseconds before its expiry a token is no longer used
   * @param now milliseconds since 1970; lets tests control the time
   */
  constructor(
    private readonly requestToken: TokenSource<Value>,
    private readonly margin: number,
    private readonly now: () => number = Date.now,
  ) {}

  /** Returns a token that stays valid for a while. Concurrent callers share one request. */
  async get(signal: AbortSignal): Promise<Value> {
    throwIfCancelled(signal);
    const cached = this.#cached;
    const token = await this.#getOrRequest(signal);
    if (token.expires === undefined || token.expires - this.margin > this.now()) return token.value;
    // A new token is used even if its lifetime is shorter than the margin.
    if (cached === undefined) return token.value;
    if (this.#cached === cached) this.#cached = undefined;
    return (await this.#getOrRequest(signal)).value;
  }

  /** Discards a rejected token, so that the next caller gets a new one. */
  async drop(value: Value): Promise<void> {
    const cached = this.#cached;
    const token = await cached?.catch(() => undefined);
    if (token?.value === value && this.#cached === cached) this.#cached = undefined;
  }

  /** Returns the cached token or waits for the request. A failure is not cached. */
  async #getOrRequest(signal: AbortSignal): Promise<Token<Value>> {
    const cached = (this.#cached ??= this.requestToken());
    try {
      return await untilCancelled(cached, signal);
    } catch (error) {
      const isAbandoned =
        isCancellation(error) || (signal.aborted && hasCode(error, 'core.timeout'));
      if (this.#cached === cached && !isAbandoned) this.#cached = undefined;
      throw error;
    }
  }
}

export type Tokens = Pick<TokenCache, 'get' | 'drop'>;

/** Shared within the process, by credentials and address, because a token outlives an operation. */
const caches = new Map<string, TokenCache>();

/**
 * Returns the shared cache for these credentials.
 *
 * @param credentials everything that identifies the login, including the address; only a hash is kept
 */
export function sharedTokenCache(
  credentials: readonly string[],
  make: () => TokenCache,
): TokenCache {
  const key = createHash('sha256').update(JSON.stringify(credentials)).digest('hex');
  let cache = caches.get(key);
  if (cache === undefined) {
    cache = make();
    caches.set(key, cache);
  }
  return cache;
}
