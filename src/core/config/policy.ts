import * as z from 'zod';
import type { LockSetting } from '../model/copyLock';
import { defined } from '../util/defined';
import type { SystemDefinition } from '../ports';
import { policyProblems } from './retentionPolicy';
import { isTimeZone } from '../time/timeZone';
import {
  addressOrSecretSchema,
  afterHookSchema,
  beforeHookSchema,
  type Hook,
  isSuccessPing,
  notificationHookSchema,
} from './hooks';
import { interval } from './intervalField';

const SIZE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];
const SIZE = /^(\d+(?:\.\d+)?) ?(B|kB|MB|GB|TB)$|^0$/;

/** `500MB`, `1.5TB`, `0`. */
export const size = z.string().regex(SIZE, 'Write a size like "500MB" or "20GB", or "0"');

/** Returns the bytes of a valid `size`. */
export function bytesOfSize(text: string): number {
  const [, number = '0', unit = 'B'] = SIZE.exec(text) ?? [];
  return Math.round(Number(number) * 1000 ** SIZE_UNITS.indexOf(unit));
}

const TIME_OF_DAY = /^([01]\d|2[0-3]):[0-5]\d$/;
const TIME_OF_DAY_ADVICE = 'Write the time like 02:30';

export function timeOfDayProblem(text: string): string | undefined {
  return TIME_OF_DAY.test(text) ? undefined : `${TIME_OF_DAY_ADVICE}.`;
}

/** When a cluster is backed up, how long backups are kept, how often they are verified, and who is notified. */
export const policySchema = z
  .strictObject({
    schedules: z
      .array(
        z.strictObject({
          interval: interval.describe(
            'A number and a unit: 30s, 30m, 2h, 1d, 1w, 1M (a month) or 1y.',
          ),
          count: z.number().int().min(1).describe('Number of intervals to keep a backup for.'),
        }),
      )
      .optional()
      .describe(
        'Schedules: the newest backup of each interval is kept. The agent makes backups at the shortest interval.',
      ),
    keepManual: z
      .union([z.number().int().min(1), z.literal('all'), interval], {
        error: 'Write a number like 10, an age like "2w", or "all"',
      })
      .optional()
      .describe(
        'How long manual and safety backups are kept, also on a platform: a number such as 10, an age such as "2w", or "all". It is applied after each manual backup, and needs no agent. Imported files do not count. Default: all.',
      ),
    manualCount: z.number().int().min(0).optional().meta({
      description:
        'Use "keepManual" instead. Number of manual backups that a prune keeps, except on a platform. With "keepManual", it applies only to imported files.',
      // Stored configurations have it, and `keepManual` would delete other backups.
      doNotSuggest: true,
    }),
    maxBackups: z
      .number()
      .int()
      .min(1)
      .optional()
      .describe('Maximum number of all backups. Default: no limit.'),
    timeZone: z
      .string()
      .refine(isTimeZone, 'This is not a time zone: write it like Europe/Berlin')
      .optional()
      .describe('Time zone for days, weeks, months and years. Default: UTC.'),
    at: z
      .string()
      .regex(TIME_OF_DAY, TIME_OF_DAY_ADVICE)
      .optional()
      .describe('Time of day for schedules with an interval of a day or longer. Default: 00:00.'),
    jitter: interval
      .optional()
      .describe(
        'Maximum random delay of each run, so that not all runs start at once. Default: none.',
      ),
    mode: z
      .string()
      .min(1)
      .optional()
      .describe('Mode of the backups. Default: the system’s first.'),
    parts: z
      .array(z.string().min(1))
      .min(1)
      .optional()
      .describe(
        'Parts of scheduled backups, e.g. ["definitions", "secrets", "volumes"]. Default: those of a backup without options.',
      ),
    mayReplaceOthers: z
      .boolean()
      .optional()
      .describe(
        'If a platform limits the number of backups, a scheduled backup may replace the oldest backup, even if a person or the platform made it. Default: false.',
      ),
    retries: z
      .number()
      .int()
      .min(0)
      .max(20)
      .optional()
      .describe('Number of retries after a failed run, with growing pauses. Default: 5.'),
    smallerBy: z
      .number()
      .min(1)
      .max(100)
      .optional()
      .describe(
        'Where lost objects are not counted, such as on a platform: pruning stops if the newest backup is smaller than the previous one by more than this percentage. Default: 50.',
      ),
    verify: z
      .strictObject({
        every: interval.describe('Verify each backup and each copy at least this often.'),
        rate: z
          .number()
          .positive()
          .optional()
          .describe('Maximum read speed in megabytes per second. Default: 50.'),
        downloadLimit: size
          .optional()
          .describe(
            'How much may be downloaded from each location in 30 days to verify the copies of a cluster. With "0", copies are not verified. Default: twice the size of the copies, and at least 5GB.',
          ),
      })
      .optional()
      .describe(
        'Regular verification of the backups in the backup folder, and of their copies. Default: every 90 days if there are incremental backups, without the copies.',
      ),
    // The schema of a cluster or file replaces this with one that validates the host.
    rehearse: z.strictObject({ every: interval, host: z.string().optional() }).optional(),
    before: z
      .array(beforeHookSchema)
      .optional()
      .describe('Hooks to run before a scheduled backup. If one fails, no backup is made.'),
    after: z
      .array(afterHookSchema)
      .optional()
      .describe(
        'Hooks to run after a scheduled backup, even if it failed. "on" chooses the results.',
      ),
    notices: z
      .array(notificationHookSchema)
      .optional()
      .describe(
        'Notifications: sent for failed, overdue and damaged backups, and when the problem is solved.',
      ),
    heartbeat: addressOrSecretSchema
      .optional()
      .describe(
        'Address of a check at Healthchecks or Uptime Kuma. It is called when a scheduled backup is complete, verified and copied to every location.',
      ),
  })
  .describe('Schedules, retention, verification and notifications.');

/** A policy, together with the copy locations of the cluster's entry. */
export type PolicyConfig = z.infer<typeof policySchema> & {
  /** The copy locations. Folders are absolute. */
  copies?: readonly CopyTarget[] | undefined;
};

/** A problem of a policy, with the path of its field: `['schedules', 0, 'interval']`. */
export interface PolicyFault {
  path: (string | number)[];
  message: string;
}

/**
 * Returns the errors that the schema can't find: contradictions, and settings that the cluster type does not support.
 */
export function policyErrors(policy: PolicyConfig, system: SystemDefinition): PolicyFault[] {
  const { schedules = [], manualCount, maxBackups, mode, parts = [] } = policy;
  const faults = policyProblems(
    { schedules, ...defined({ manualCount, maxBackups }) },
    'backupFolder',
  )
    .filter(({ severity }) => severity === 'blocker')
    .map(({ field, text }) => ({ path: pathOf(field), message: text }));
  const { modes } = system.capabilities;
  if (mode !== undefined && !modes.some(({ id }) => id === mode)) {
    const known = modes.map(({ id }) => `"${id}"`).join(', ');
    faults.push({
      path: ['mode'],
      message: `${system.title} has no mode "${mode}". Use one of: ${known}.`,
    });
  }
  const known = system.capabilities.parts?.map(({ id }) => id) ?? [];
  const unknownIndex = parts.findIndex((id) => !known.includes(id));
  if (unknownIndex >= 0) {
    faults.push({
      path: ['parts', unknownIndex],
      message:
        known.length === 0
          ? `Backups of ${system.title} have no parts to choose.`
          : `${system.title} has no part "${parts[unknownIndex] ?? ''}". Parts are ${known.map((id) => `"${id}"`).join(', ')}.`,
    });
  }
  return faults;
}

/** Minutes that were probably meant as months: monthly, quarterly, half-yearly, yearly. */
const LIKELY_MONTHS = /^(1|2|3|6|12)m$/;

/** Returns warnings about settings that are valid and applied, but are probably mistakes. */
export function policyWarnings(policy: PolicyConfig = {}): PolicyFault[] {
  return [...monthWarnings(policy), ...pingWarnings(policy)];
}

function pingWarnings({ after = [], notices = [] }: PolicyConfig): PolicyFault[] {
  const problem =
    "This dead man's switch is also called after a failure, and counts that as a success.";
  const warn = (list: string, hooks: readonly Hook[], next: string) =>
    hooks.flatMap((hook, index) =>
      hook.on === undefined && isSuccessPing(hook)
        ? { path: [list, index], message: `${problem} ${next}` }
        : [],
    );
  return [
    ...warn('after', after, 'Add "on": ["done"].'),
    ...warn('notices', notices, 'Move it to "after", and add "on": ["done"].'),
  ];
}

function monthWarnings({ schedules = [] }: PolicyConfig): PolicyFault[] {
  const units = new Set(schedules.map(({ interval }) => interval.at(-1)));
  if (units.has('M') || !(units.has('d') || units.has('w') || units.has('y'))) return [];
  return schedules.flatMap(({ interval }, index) => {
    if (!LIKELY_MONTHS.test(interval)) return [];
    const one = interval === '1m';
    const months = interval.replace('m', 'M');
    const message = `${interval} is ${one ? 'a minute' : `${parseInt(interval)} minutes`}. ${one ? 'A month is' : 'Months are'} written with a capital M: ${months}.`;
    return [{ path: ['schedules', index, 'interval'], message }];
  });
}

function pathOf(field: string): (string | number)[] {
  return field.split('.').map((part) => (/^\d+$/.test(part) ? Number(part) : part));
}

/** The retention fields of a policy. `parts` decides which backup is the newest restorable one, which is always kept. */
export type FolderRetention = Pick<
  PolicyConfig,
  | 'schedules'
  | 'keepManual'
  | 'manualCount'
  | 'maxBackups'
  | 'timeZone'
  | 'smallerBy'
  | 'parts'
  | 'verify'
>;

/** A copy location and its retention. */
export interface CopyTarget {
  /** An address for `parseCopyAddress`. */
  to: string;
  /** Default: the retention of the backup folder. */
  keep?: FolderRetention | undefined;
  /** Default: that of the policy's `verify`. */
  downloadLimit?: string | undefined;
  lock?: LockSetting | undefined;
  readOnly?: boolean | undefined;
}
