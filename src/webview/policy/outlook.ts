import { defined } from '../../core/defined';
import type { EditedPolicy } from '../../core/config/policyText';
import { placeText } from '../../core/copyAddress';
import { forecastCopies } from '../../core/policy/copyForecast';
import { effectivePolicy } from '../../core/policy/effective';
import { forecastVault, storageAt, storageOver } from '../../core/retention/forecastVault';
import type { SizeGuess, VaultForecastBackup } from '../../core/retention/forecastVault';
import { addInterval, parseInterval } from '../../core/retention/interval';
import type { ShownPolicy } from '../../app/messages/policyMessages';
import { SPANS } from '../shared/forecast/timeline';
import type { Span, Stretch } from '../shared/forecast/timeline';
import type { Version } from '../shared/forecast/timelineView';
import { momentText } from '../shared/forecast/words';
import { bytesText, copiesText } from '../../text/figures';

/** More backups than that are not drawn: a shorter stretch is, or none. One every minute for a week are fewer. */
const MOST_DRAWN = 10_500;

/** Where none can be. */
export const TOO_CLOSE =
  'The forecast does not support schedules with more than one backup per minute.';

/** What comes of a policy in a stretch of time. */
export interface Outlook {
  backups: VaultForecastBackup[];
  size: SizeGuess;
}

/** What comes of a policy. @param policy undefined: there is none, and nothing goes or comes */
export function outlook(
  { backups = [], key }: Pick<ShownPolicy, 'backups' | 'key'>,
  policy: EditedPolicy | undefined,
  { from, until }: Stretch,
): Outlook {
  return forecastVault(policy ?? {}, backups, from, until, { key });
}

/** The stretches that can be drawn, maybe none: the finest schedule says how many backups there are in one. */
export function spansFor(policies: readonly (EditedPolicy | undefined)[], from: Date): Span[] {
  const finest = Math.min(
    ...policies.flatMap((policy) =>
      (policy?.schedules ?? []).map(({ interval }) => {
        const parsed = parseInterval(interval, 'vault');
        return parsed === undefined ? Infinity : lengthOf(parsed, from);
      }),
    ),
  );
  return SPANS.filter(({ length }) => lengthOf(length, from) / finest <= MOST_DRAWN);
}

function lengthOf(interval: Parameters<typeof addInterval>[1], from: Date): number {
  return addInterval(from, interval).getTime() - from.getTime();
}

/** A policy as it is drawn. */
export function versionOf(
  title: string,
  shown: ShownPolicy,
  policy: EditedPolicy | undefined,
  stretch: Stretch,
): Version {
  const { backups, size } = outlook(shown, policy, stretch);
  return {
    title,
    policy: {
      schedules: policy?.schedules ?? [],
      ...defined({ manualCount: policy?.manualCount }),
    },
    backups,
    ...(size.of === 'none'
      ? {}
      : { told: (_there, at) => `Total size: ${bytesText(storageAt(backups, at))}.` }),
  };
}

/** What the backups take: now, and at its highest. */
export interface Storage {
  now: number;
  /** When it is highest; within the stretch. */
  highest: { bytes: number; at: Date };
  size: SizeGuess;
}

/** What the backups take over a stretch of time. */
export function storageOf({ backups, size }: Outlook, stretch: Stretch): Storage {
  return { ...storageOver(backups, stretch), size };
}

/** What lies at each place of copies and will, a sentence or two each. */
export function copiesTexts(
  { backups = [], copies = [], key }: Pick<ShownPolicy, 'backups' | 'copies' | 'key'>,
  policy: EditedPolicy | undefined,
  { from, until }: Stretch,
  span: string,
): string[] {
  return forecastCopies(copies, policy ?? {}, backups, { from, until, key }).map((one) =>
    copiesText({ ...one, place: placeText(one.to) }, span),
  );
}

/** What the figures are guessed from. */
export function guessText({ of, count, bytes }: SizeGuess): string {
  if (of === 'none') return 'Storage can’t be estimated before the first backup.';
  const each = `${bytesText(bytes)} each`;
  const whose = of === 'scheduled' ? 'scheduled backup' : 'backup';
  const from = count === 1 ? `the last ${whose}` : `the last ${count} ${whose}s`;
  return `Estimate for future backups, based on ${from}: ${each}.`;
}

/** `Now 1.2 GB; highest within the year: 4.1 GB, on 3 May 2027.` @param span `year` */
export function storageText({ now, highest, size }: Storage, span: string): string {
  if (size.of === 'none') return guessText(size);
  const most =
    highest.bytes <= now
      ? `no increase within the ${span}`
      : `highest within the ${span}: ${bytesText(highest.bytes)}, on ${momentText(highest.at)}`;
  return `Now ${bytesText(now)}; ${most}. ${guessText(size)}`;
}

/** What counts for the cluster as the file has it. */
export function policyNow(shown: ShownPolicy): EditedPolicy | undefined {
  return effectivePolicy(shown);
}
