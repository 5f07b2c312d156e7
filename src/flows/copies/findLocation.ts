import { type ErrorInfo, isCancellation, toErrorInfo } from '../../core/errors';
import type { CallOptions } from '../../servers/workers/caller';

/** How a caller asks for a location: in one line, or field by field. */
export interface LocationPrompts {
  /** Returns the address as the configuration stores it, or undefined if the user wants no location. */
  askAddress(): Promise<string | undefined>;
  /** Runs the first request to a location, with the keys that the user enters for a bucket. */
  withKeys<T>(address: string, test: (options: CallOptions) => Promise<T>): Promise<T>;
  /** Shows why a test has failed, and returns whether to test the same address again. */
  wantsRetry(address: string, error: ErrorInfo): Promise<boolean>;
}

/**
 * Asks until an address passes a test. Returns undefined if the user wants no location.
 *
 * @param known is tried first
 */
export async function findLocation<T>(
  prompts: LocationPrompts,
  test: (address: string, options: CallOptions) => Promise<T>,
  known?: string,
): Promise<{ address: string; result: T } | undefined> {
  let next = known;
  for (;;) {
    const address = next ?? (await prompts.askAddress());
    if (address === undefined) return undefined;
    try {
      const result = await prompts.withKeys(address, (options) => test(address, options));
      return { address, result };
    } catch (error) {
      if (isCancellation(error)) throw error;
      next = (await prompts.wantsRetry(address, toErrorInfo(error))) ? address : undefined;
    }
  }
}
