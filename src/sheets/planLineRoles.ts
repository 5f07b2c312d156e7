// The lines of a plan that are not simply shown by their severity.
import type { PlanLine } from '../core/model/plan';
import type { PlanCode } from '../core/model/planCodes';

type NameIn<Code> = Code extends `${string}.${infer Name}` ? Name : never;

/** Sheets name no cluster type, so a role applies to each type that has a line of this name. */
function named(...names: NameIn<PlanCode>[]): (line: PlanLine) => boolean {
  return ({ code }) => names.some((name) => code.endsWith(`.${name}`));
}

/** As notes, these say that all is as usual, repeat the summary, or offer an alternative to a working default. */
export const isRoutine = named(
  'rest',
  'omitted',
  'unchecked',
  'newNamespace',
  'safetyBackup',
  'version',
  'health',
  'restart',
  'sound',
  'notInstalled',
  'agentTokens',
  'agentSettings',
  'tokensStay',
  'ca',
  'force',
  'auditDevices',
  'folders',
  'single',
  'dumpInstead',
  'newClaims',
  'containersStopped',
);

/** Notes on what a dry run could not check. The result of the restore replaces them. */
export const isUnchecked = named('unchecked', 'newNamespace');

/** Whether a line says that objects go to another machine than they were backed up from. */
export const isNodeMapping = named('nodeMapped');

const isAboutLater = named('afterRestore', 'restart', 'nodeNames');

/** Whether a line leaves the user something to do after the restore. */
export function isFollowUp(line: PlanLine): boolean {
  return line.afterwards !== undefined || (line.severity === 'warning' && isAboutLater(line));
}
