/** A program that can neither be found nor installed. Tests fail with this error instead of being skipped. */
export class MissingPart extends Error {
  override readonly name = 'MissingPart';

  constructor(
    readonly part: string,
    readonly reason: string,
  ) {
    super(`Missing: ${part}. ${reason}`);
  }
}
