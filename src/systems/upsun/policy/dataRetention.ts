import * as z from 'zod';
import { defined } from '../../../core/util/defined';
import { maybe } from '../api/apiSchemas';
import type { RetentionPolicy, RetentionChange, RetentionSchedule } from '../../../core/ports';

// `data_retention` of a project's settings. Unknown fields are kept, and sent back unchanged.

const typeSchema = z.looseObject({
  max_backups: maybe(z.number()),
  default_config: maybe(
    z.looseObject({
      manual_count: maybe(z.number()),
      schedule: maybe(z.array(z.looseObject({ interval: z.string(), count: z.number() }))),
    }),
  ),
});

export const retentionSchema = z.looseObject({
  data_retention: maybe(z.record(z.string(), typeSchema)),
});
/** By environment type. Undefined if it was never set. */
export type DataRetention = z.infer<typeof retentionSchema>['data_retention'];

/** The environment types, in display order. */
const ENVIRONMENT_TYPES: readonly (readonly [string, string])[] = [
  ['production', 'Production'],
  ['staging', 'Staging'],
  ['development', 'Development'],
];

/** Returns the standard environment types, then any others in the settings. */
export function environmentTypesOf(settings: DataRetention): { id: string; title: string }[] {
  const standard = ENVIRONMENT_TYPES.map(([id, title]) => ({ id, title }));
  const others = Object.keys(settings ?? {}).filter(
    (id) => !standard.some((kind) => kind.id === id),
  );
  return [...standard, ...others.map((id) => ({ id, title: id }))];
}

/**
 * The API does not report the default. It is documented in platformsh-docs, sites/upsun/src/environments/backup.md,
 * which names no default for the limits.
 */
function defaultSchedulesOf(kind: string): RetentionSchedule[] {
  return kind === 'production' ? [{ interval: '1d', count: 2 }] : [];
}

/** Returns the policy that applies to one environment type: what is set, and otherwise the default. */
export function policyOf(
  settings: DataRetention,
  kind: string,
): { policy: RetentionPolicy; isDefault: boolean } {
  const set = settings?.[kind];
  const { max_backups: maxBackups, default_config: config } = set ?? {};
  const schedules =
    config?.schedule?.map(({ interval, count }) => ({ interval, count })) ??
    defaultSchedulesOf(kind);
  const manualCount = config?.manual_count;
  return {
    policy: {
      schedules,
      ...defined({ manualCount }),
      // The meaning of 0 is not documented. Projects that do have backups report it.
      ...(maxBackups && { maxBackups }),
    },
    isDefault: set === undefined,
  };
}

/**
 * Returns the complete settings with a change applied. It is not documented how the platform merges a partial update,
 * so all existing settings are sent too.
 */
export function applyRetentionChange(
  settings: DataRetention,
  { kind, policy }: RetentionChange,
): NonNullable<DataRetention> {
  const { schedules, manualCount, maxBackups } = policy;
  const before = settings?.[kind];
  const config = before?.default_config;
  const max = maxBackups ?? before?.max_backups;
  const manual = manualCount ?? config?.manual_count;
  return {
    ...settings,
    [kind]: {
      ...before,
      ...defined({ max_backups: max }),
      default_config: {
        ...config,
        ...defined({ manual_count: manual }),
        schedule: schedules.map(({ interval, count }) => ({
          ...config?.schedule?.find((stored) => stored.interval === interval),
          interval,
          count,
        })),
      },
    } as NonNullable<DataRetention>[string],
  };
}

/** Formats the settings for comparison. Null means "not set". */
export function retentionText(settings: DataRetention): string {
  return `${JSON.stringify({ data_retention: settings ?? null }, null, 2)}\n`;
}

/**
 * Lists where the stored settings differ from the sent ones. Fields that the platform adds are ignored.
 *
 * @returns sentences like `production.max_backups is 5 instead of 10`
 */
export function findDifferences(sent: unknown, stored: unknown, path = 'data_retention'): string[] {
  if (Array.isArray(sent)) {
    const same = JSON.stringify(sortKeysDeep(sent)) === JSON.stringify(sortKeysDeep(stored));
    return same ? [] : [differenceText(path, sent, stored)];
  }
  if (typeof sent !== 'object' || sent === null)
    return sent === stored ? [] : [differenceText(path, sent, stored)];
  if (typeof stored !== 'object' || stored === null) return [differenceText(path, sent, stored)];
  return Object.entries(sent).flatMap(([name, value]) =>
    value === undefined
      ? []
      : findDifferences(value, (stored as Record<string, unknown>)[name], `${path}.${name}`),
  );
}

function differenceText(path: string, sent: unknown, stored: unknown): string {
  const text = (value: unknown) => (value === undefined ? 'not set' : JSON.stringify(value));
  return `${path} is ${text(stored)} instead of ${text(sent)}`;
}

/** Sorts the fields of all objects, so that equal values give equal JSON. */
export function sortKeysDeep(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeysDeep);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(
    entries
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, member]) => [name, sortKeysDeep(member)]),
  );
}
