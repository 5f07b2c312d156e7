import { isDeepStrictEqual } from 'node:util';
import type { RehearsalResult } from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import type { Summary } from '../archive/layout';
import { gapId } from '../archive/gaps';
import { pathOf } from '../objects/paths';
import { compareRestored } from '../restore/check/checkRestored';
import { Refusal } from '../cluster/cluster';
import { isSame } from '../cluster/differences';
import { isUnfinished } from '../restore/mark';
import type { Found } from '../cluster/readAll';
import { isCustom } from '../objects/known';
import { isOpen, type SourceObject, type Step } from '../restore/step';
import { missingParents } from './needs';

/** Why an object has not come back, or undefined if it has. */
export function problemOf(step: Step, found: Found): string | undefined {
  if (step.action === 'cannot') return step.notes.map(({ text }) => text).join(' ');
  if (found instanceof Refusal) return found.message;
  if (found === undefined) return 'it is missing';
  if (isUnfinished({ ...step, live: found })) return 'it is unfinished';
  const status = isCustom(step.resource) ? step.status : undefined;
  if (status && !isDeepStrictEqual(found['status'], status)) return 'its status differs';
  const { difference, warning } = compareRestored(step, found) ?? {};
  return difference ?? warning;
}

/** Its CRD is not in the backup, or its API needs another server. That says nothing about the object. */
export function lacksApi({ code }: Step): boolean {
  return code === 'apiNotServed';
}

/** Counts what has come back, and says what was not proved. */
export function resultOf(
  steps: readonly Step[],
  unconverted: readonly SourceObject[],
  { gaps }: Pick<Summary, 'gaps'>,
): RehearsalResult {
  const back = steps.filter(isOpen);
  const counts = new Map<string, number>();
  for (const { resource } of back) counts.set(resource.kind, (counts.get(resource.kind) ?? 0) + 1);
  const line = (title: string, names: string[]) =>
    names.length === 0 ? [] : [`${title}: ${truncatedListText([...new Set(names)])}.`];
  const byResource = (some: readonly SourceObject[], what: string) =>
    line(
      `${counted(some.length, 'object')} ${what}`,
      some.map(({ ref }) => ref.resource),
    );
  const changed = back.filter(({ ref, object, wanted }) => !isSame(ref, object, wanted));
  return {
    restored: Object.fromEntries(counts),
    notes: [
      'Not proved: that pods run, volumes bind, tokens are issued and webhooks accept the objects.',
      ...byResource(steps.filter(lacksApi), 'not rehearsed, because the CRD or API is missing'),
      ...byResource(unconverted, 'not rehearsed, because a conversion webhook must run first'),
      ...byResource(
        steps.filter(({ action }) => action === 'omit'),
        'left to the cluster',
      ),
      ...line(
        'Changed on purpose by the restore',
        changed.map(({ id }) => id),
      ),
      ...line('Not in the backup', gaps.map(gapId)),
      ...line(
        'Created empty, because other objects need them',
        missingParents(steps).map(({ ref }) => pathOf(ref)),
      ),
    ],
  };
}
