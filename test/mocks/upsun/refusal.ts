/** An error response. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** Replaces the platform's usual error body. */
    readonly body?: object,
  ) {
    super(message);
  }
}
