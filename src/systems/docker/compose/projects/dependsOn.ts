import { objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { conditionBetween, isOneOff } from '../../objects/containers/order';

const NANOSECONDS = 1e9;

/** Whether a container keeps running after a restore. What `compose run` started would repeat its command. */
export function keepsRunning({ value }: Pick<Definition, 'value'>): boolean {
  return isContainerRunning(value) && !isOneOff(value);
}

export function hasCompleted(value: unknown): boolean {
  return textAt(value, 'State', 'Status') === 'exited' && valueAt(value, 'State', 'ExitCode') === 0;
}

/** Whether a container had completed, and one of these waits for that. Compose runs it again before their start. */
export function isAwaitedBy(container: Definition, others: readonly Definition[]): boolean {
  return (
    hasCompleted(container.value) &&
    others.some((one) => conditionBetween(one, container) === 'service_completed_successfully')
  );
}

/** Returns the time within which the engine calls a started container healthy or unhealthy, in seconds. */
export function healthSeconds(value: unknown): number {
  const check = objectAt(value, 'Config', 'Healthcheck');
  // Zero stands for the engine's default.
  const seconds = (key: string, byDefault: number) => Number(check[key]) / NANOSECONDS || byDefault;
  const checks = (Number(check.Retries) || 3) + 1;
  return Math.ceil(
    seconds('StartPeriod', 0) + checks * (seconds('Interval', 30) + seconds('Timeout', 30)),
  );
}
