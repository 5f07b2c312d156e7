/** A failure or cancellation, as a page shows it. */
export interface ShownProblem {
  /** What failed, where and why. */
  message: string;
  /** What to do now. */
  next: string;
  code: string;
  /** The user cancelled, and nothing failed. */
  cancelled: boolean;
}
