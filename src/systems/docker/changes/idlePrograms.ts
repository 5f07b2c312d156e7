/* The services and containers that a restore defines, but does not start. */
import type { RestoreChoices } from '../../../core/model/model';
import type { Definition } from '../archive/layout';
import { composeService } from '../objects/containers/order';
import { FINISHED, isFinished, isJob, restartConditionOf } from '../objects/serviceMode';
import { answeredYes, type DefinitionChange, type Planning } from './model';
import { isRehearsal } from './rehearsal';
import { mountedDataOf } from './mountedData';
import { isInMemoryVolume } from '../objects/volumeStorage';

/** The answer that runs again what had finished. */
export const RUN_FINISHED = 'runFinished';
/** The answer that keeps programs stopped: `yes` for all, or their names with commas. */
export const KEEP_STOPPED = 'withoutContainers';

/**
 * Whether a service of the backup had finished. Backups of earlier releases and the output of `docker service inspect`
 * do not say so. The existing service answers for them.
 *
 * @returns undefined if that is not known
 */
export function hadFinished(service: Definition, existing: Definition | undefined) {
  const recorded = service.value[FINISHED];
  if (typeof recorded === 'boolean') return recorded;
  if (isJob(service)) return true;
  const condition = restartConditionOf(service);
  if (condition === 'any') return false;
  if (existing?.value[FINISHED] !== undefined) return existing.value[FINISHED] === true;
  return condition === 'none' ? undefined : false;
}

/** Whether a service of the backup is defined without tasks, because it had finished or may have. */
export function staysFinished(service: Definition, planning: Planning): boolean {
  if (answeredYes(planning.choices, RUN_FINISHED) || isRehearsal(planning.choices)) return false;
  return hadFinished(service, planning.findLive('service', service.name)) !== false;
}

/** Whether a container that had completed runs again, before those that wait for it. */
export function runsAgain(
  container: Definition,
  { source, choices }: Pick<Planning, 'source' | 'choices'>,
) {
  return answeredYes(choices, RUN_FINISHED) || fillsMemory(container, source);
}

/** No backup has what a container has put into a volume in memory, so only that container can bring it back. */
export function fillsMemory(container: Definition, { definitions }: Planning['source']): boolean {
  const written = mountedDataOf(container, definitions).filter(({ readOnly }) => !readOnly);
  return definitions.some(
    (saved) =>
      saved.kind === 'volume' &&
      isInMemoryVolume(saved) &&
      written.some(({ volume }) => volume === saved.name),
  );
}

/** With `RUN_FINISHED`, a finished service is written also if it matches the backup, so that Docker runs it. */
export function withRerun(change: DefinitionChange, planning: Planning): DefinitionChange {
  const { id, kind, name, target = name, action } = change;
  if (kind !== 'service' || action !== 'leave' || !answeredYes(planning.choices, RUN_FINISHED))
    return change;
  const saved = planning.source.definitions.find((definition) => definition.id === id);
  const existing = planning.findLive('service', target);
  if (!saved || !isFinished(existing) || isKeptStopped(saved, planning.choices)) return change;
  return { ...change, action: 'update', reason: 'It had finished, and runs again.' };
}

/** Returns the names in the answer `KEEP_STOPPED`, or `all`. */
export function namesToKeepStopped(choices: RestoreChoices): string[] | 'all' {
  if (!answeredYes(choices, KEEP_STOPPED)) return [];
  const names = (choices.answers?.[KEEP_STOPPED] ?? '').split(/[\s,]+/).filter(Boolean);
  return names.some((name) => name === 'yes' || name === 'true') ? 'all' : names;
}

/** Whether a name means this program: `shop_mailer`, `service/shop_mailer`, or `mailer` as in the stack's file. */
export function isNamed(program: Definition, name: string): boolean {
  return (
    [program.name, program.id, composeService(program.value)].includes(name) ||
    (program.stack !== undefined && program.name === `${program.stack}_${name}`)
  );
}

export function isKeptStopped(program: Definition, choices: RestoreChoices): boolean {
  const names = namesToKeepStopped(choices);
  return names === 'all' || names.some((name) => isNamed(program, name));
}
