/** A diamond, a ring, a square, a dot, a triangle or a cross. */
export type MarkStyle = 'minor' | 'open' | 'info' | 'good' | 'warning' | 'bad';

/** A backup or a version on a timeline. */
export interface Mark {
  id: string;
  /** Milliseconds since 1970. */
  time: number;
  style: MarkStyle;
  /** The facts that follow the time, in the tooltip and for screen readers. */
  text: string;
  /** How much changed. It is drawn as a bar. */
  amount?: number | undefined;
  /** Sizes are drawn as a line. */
  size?: number | undefined;
  /** What the bar and the line show for this mark, in words. */
  amountText?: string | undefined;
  sizeText?: string | undefined;
}
