import { StallDetector } from './stallDetector';

export interface Deadline {
  /** Allows the whole time again. */
  restart: () => void;
  stop: () => void;
}

/**
 * Calls `onExpired` when the time is over. Unlike a timer, it does not count the time in which this process was too
 * busy to read a response.
 *
 * @param isPaused whether the wait is not the server's fault at the moment
 */
export function startDeadline(
  milliseconds: number,
  onExpired: () => void,
  isPaused = () => false,
): Deadline {
  const detector = new StallDetector(milliseconds);
  const timer = setInterval(() => {
    if (isPaused()) detector.restart();
    else if (detector.hasStalled()) onExpired();
  }, detector.checkIntervalMs);
  return { restart: () => detector.restart(), stop: () => clearInterval(timer) };
}
