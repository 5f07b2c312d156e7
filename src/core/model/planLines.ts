import { adviceOf, nextStep, type Advice } from '../advice';
import { defined } from '../util/defined';
import { isClusterBackupError } from '../errors';
import type { ListedQuestion, PlanLine, PlanSeverity } from './plan';
import type { PlanCode } from './planCodes';

interface LineOptions extends Omit<PlanLine, 'severity' | 'code' | 'title' | 'detail'> {
  questions?: ListedQuestion[];
}

function lineFactory(severity: PlanSeverity) {
  return (
    code: PlanCode,
    title: string,
    detail?: string | Advice,
    more?: LineOptions,
  ): PlanLine => {
    const step = detail === undefined ? undefined : nextStep(detail);
    return {
      severity,
      code,
      title,
      ...defined({ detail: step?.next, advice: step?.advice }),
      ...more,
    };
  };
}

/** A line of a plan that stops it. */
export const blocker = lineFactory('blocker');
/** A line of a plan that must be read. */
export const warning = lineFactory('warning');
/** A line of a plan that is good to know. */
export const info = lineFactory('info');

/** Returns the lines whose condition is true: `applicableLines(isBusy && blocker(…), info(…))`. */
export function applicableLines(...lines: (PlanLine | false | undefined)[]): PlanLine[] {
  return lines.filter((line) => line !== false && line !== undefined);
}

/** Turns a blocker into a warning if the user has accepted it. */
export function unlessAccepted(line: PlanLine, accept: readonly string[] = []): PlanLine {
  return line.acceptable && accept.includes(line.code) ? { ...line, severity: 'warning' } : line;
}

/** Returns the line that says that the user restores with the plan's steps, unless a blocker stops those too. */
export function manualLine(lines: readonly PlanLine[]): PlanLine | undefined {
  if (lines.some(({ severity }) => severity === 'blocker')) return undefined;
  return lines.find(({ manual }) => manual);
}

/** For a line that repeats the code of an error, or one that a manifest has stored. */
export const unlistedCode = (code: string) => code as PlanCode;

/** One of our errors as a blocker. Any other error is thrown. */
export function blockerOf(error: unknown): PlanLine {
  if (!isClusterBackupError(error)) throw error;
  return blocker(unlistedCode(error.code), error.message.replace(/\.$/, ''), adviceOf(error));
}

/** An object matches the backup, but does not run. */
export const NOT_WORKING_CODE = 'core.notWorking';
