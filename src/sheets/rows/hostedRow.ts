import { isHostedByDefault } from '../../core/backups/hostedPolicy';
import { SAFETY_LABEL } from '../../core/backups/hostedPolicy';
import type { HostedPart, HostedRestore } from '../../core/model';
import { factsWithValues } from '../../core/sheet';
import type { Fact } from '../../core/sheet';
import { capitalised, spanText } from '../../text/figures';
import { timeText, withLocalTimes } from '../../text/localTime';
import { restoresFromBackupFolder } from '../backupFolder';
import {
  HOSTED_STATES,
  hostedFacts,
  hostedLabel,
  hostedStateDisplay,
  hostedVerdict,
  isUnfinished,
  isUnusable,
  outdatedNotice,
} from '../hosted';
import type { HostedSubject, ListingState } from '../hosted';
import { TO_BE_PRUNED, rowTitle } from '../row';
import type { RowSheet } from '../row';

const TOOLTIP_FACTS = new Set([
  'ID',
  'Name',
  'Kept',
  'To be deleted',
  'Created',
  'Size',
  'Encrypted',
  'Mode',
  'Expires',
  'Location',
]);

/** Builds the row of a backup on a platform, in the same order as that of a backup in the backup folder. */
export function hostedRow(subject: HostedSubject & ListingState, now: Date): RowSheet {
  const { entry, hosted, decision } = subject;
  const { state, created, expires } = hosted;
  const name = hostedLabel(subject);
  const time = created && timeText(created);
  const flaw = isUnusable(hosted) ? 'not restorable' : hosted.halfRestored && 'half restored';
  const status = state === 'ready' ? flaw : hostedStateDisplay(hosted).word;
  const problem = status && capitalised(status);
  const secondsLeft = (Date.parse(expires ?? '') - now.getTime()) / 1000;
  const { tone, icon } =
    state === 'ready' && flaw
      ? ({ tone: 'warning', icon: 'warning' } as const)
      : HOSTED_STATES[state];
  const outdated = outdatedNotice(subject);
  return {
    // The backup may be lost with its platform.
    ...(outdated && tone === 'good' ? { tone: 'info', icon: 'question' } : { tone, icon }),
    title: rowTitle(problem, name),
    screenReaderTitle: rowTitle(problem, hosted.name === SAFETY_LABEL ? name : `Backup ${name}`),
    screenReaderHint: `ID ${hosted.id}`,
    words: [
      outdated && 'as last seen',
      time !== name && time,
      state === 'ready' && isUnfinished(hosted) && 'not finished',
      decision?.keep === false && TO_BE_PRUNED,
      restoresFromBackupFolder(entry.definition) &&
        !isHostedByDefault(entry.definition) &&
        entry.definition.capabilities.hosted?.title.toLowerCase(),
      hosted.automated === false && hosted.scheduledAt === undefined && 'manual',
      expires && (secondsLeft > 0 ? `expires in ${spanText(secondsLeft)}` : 'expired'),
    ],
    verdict: outdated ?? hostedVerdict(subject),
    facts: factsWithValues(hostedFacts(hosted, { decision }))
      .filter(([fact]) => TOOLTIP_FACTS.has(fact))
      .map(([fact, value, options]): Fact =>
        fact === 'Expires' ? [fact, withLocalTimes(String(value))] : [fact, value, options],
      ),
  };
}

/** Builds the row of a restore, or of a component of a backup or restore. */
export function hostedPartRow(part: HostedPart | HostedRestore): RowSheet {
  const { name, at }: Partial<HostedPart & HostedRestore> = part;
  const { tone, icon, word, text, reason } = hostedStateDisplay(part, name ? 'ready' : 'done');
  return {
    tone,
    icon,
    title: name ?? 'Restore',
    screenReaderTitle: name && `Component ${name}`,
    facts: [
      ['State', text, { row: word }],
      ['Time', at, { as: 'time', row: true }],
      ['Error', reason, { row: part.error }],
    ],
  };
}
