/** A failure or cancellation, as a page shows it. */
export interface ProblemShown {
  /** What failed, where and why. */
  message: string;
  /** What to do now. */
  next: string;
  code: string;
  /** The user cancelled, and nothing failed. */
  cancelled: boolean;
}
