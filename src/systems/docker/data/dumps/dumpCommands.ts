import * as z from 'zod';
import { dumpId, type Definition } from '../../archive/layout';
import type { LeftOut } from '../../archive/layout';
import { dumpOwners, ownerId } from './dumpOwners';

/** The label with a dump command. A service with several dumps uses `cluster-backup.dump.NAME`. */
const DUMP_LABEL = 'cluster-backup.dump';
const LOAD_LABEL = 'cluster-backup.load';
/** The name of a dump whose label has no name. */
const DEFAULT_DUMP_NAME = 'dump';

const NAME_RULE =
  'A name has up to 63 letters, digits, "_", "." and "-", and starts with a letter or digit';
const name = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$/, NAME_RULE);
/** How many characters of an invalid name a message shows. */
const MAX_SHOWN_CHARS = 100;

/** The field `dumps` in a cluster's configuration. */
export const dumpsField = z
  .array(
    z.strictObject({
      service: z
        .string()
        .min(1)
        .describe(
          'Name of the service or container, e.g. "shop_db". For a Compose project: "db" or "shop/db".',
        ),
      name: name.optional().describe(`Name of the dump. Default: "${DEFAULT_DUMP_NAME}".`),
      command: z
        .string()
        .min(1)
        .describe(
          'Runs with "sh -c" in a running task of the service; what it prints is the dump. Example: "pg_dumpall -U postgres".',
        ),
      load: z
        .string()
        .min(1)
        .optional()
        .describe(
          'Reads the dump from its standard input. Example: "psql -U postgres -v ON_ERROR_STOP=1".',
        ),
    }),
  )
  .max(1000)
  .optional()
  .describe(
    'Dumps of databases that each backup contains. Instead, a service can have the labels `cluster-backup.dump` and ' +
      '`cluster-backup.load` with the same commands.',
  );
type ConfiguredDumps = NonNullable<z.infer<typeof dumpsField>>;

/** A dump that a backup contains, and the commands that write and read it. */
export interface DumpCommand {
  /** `dump/shop_db/dump`. */
  id: string;
  /** ID of the service. */
  serviceId: string;
  service: string;
  name: string;
  command: string;
  load: string | undefined;
}

/**
 * Returns the dumps of these services and containers, from their labels and the configuration. The configuration takes
 * precedence.
 */
export function dumpCommands(
  definitions: readonly Definition[],
  configured: ConfiguredDumps = [],
): DumpCommand[] {
  return dumpOwners(definitions).flatMap(({ definition, names, labels }) => {
    const service = definition.name;
    const serviceId = ownerId(definition);
    const found = new Map(parseDumpLabels(labels).map((one) => [one.name, one]));
    for (const one of configured) {
      if (!names.includes(one.service)) continue;
      const { name = DEFAULT_DUMP_NAME, command, load } = one;
      found.set(name, { name, command, load });
    }
    return [...found.values()].map((one) => ({
      id: dumpId(service, one.name),
      serviceId,
      service,
      ...one,
    }));
  });
}

/** Adds the project to the name of a Compose service, if that name means nothing else in the cluster. */
export function withProjectNames(
  definitions: readonly Definition[],
  configured: ConfiguredDumps = [],
): ConfiguredDumps {
  const names = [...new Set(dumpOwners(definitions).flatMap((owner) => owner.names))];
  return configured.map((dump) => {
    const [service, other] = names.filter((name) => name.endsWith(`/${dump.service}`));
    const isClear = service !== undefined && other === undefined && !names.includes(dump.service);
    return isClear ? { ...dump, service } : dump;
  });
}

/** Dumps of the configuration whose service was not found: its name may be misspelled. */
export function unknownDumps(
  definitions: readonly Definition[],
  configured: ConfiguredDumps = [],
): LeftOut {
  const names = dumpOwners(definitions).flatMap((owner) => owner.names);
  const unknown = withProjectNames(definitions, configured).filter(
    ({ service }) => !names.includes(service),
  );
  const problemOf = (service: string) => {
    const meant = names.find((name) => name.endsWith(`/${service}`));
    return meant === undefined
      ? `No service or container called "${service}" was found. Check "dumps" in the configuration.`
      : `Several projects have a service "${service}". In "dumps" of the configuration, add the project: "${meant}".`;
  };
  return {
    left: unknown.map(({ service, name = DEFAULT_DUMP_NAME }) => ({
      kind: 'dump',
      name: `${service}/${name}`,
      reason: 'notKept',
      message: problemOf(service),
    })),
    incomplete: unknown.map(({ service, name = DEFAULT_DUMP_NAME }) => dumpId(service, name)),
  };
}

/** Reports dump labels with invalid names or unknown variables. Their commands do not run. */
export function misnamedDumps(definitions: readonly Definition[]): LeftOut {
  const found = dumpOwners(definitions).flatMap(({ definition: { name: service }, labels }) => [
    ...invalidDumpNames(labels).map((given) => ({ service, given, message: renameAdvice(given) })),
    ...Object.keys(labels)
      .filter((label) => labels[label] === null && `${label}.`.startsWith(`${DUMP_LABEL}.`))
      .map((label) => ({
        service,
        given: label.slice(DUMP_LABEL.length + 1) || DEFAULT_DUMP_NAME,
        message: `The label ${label} has a variable that .env does not set. For a variable of the container, write $$ instead of $.`,
      })),
  ]);
  return {
    left: found.map(({ service, given, message }) => ({
      kind: 'dump',
      name: `${service}/${given}`,
      reason: 'notKept',
      message,
    })),
    incomplete: found.map(({ service, given }) => dumpId(service, given)),
  };
}

function renameAdvice(given: string): string {
  const suggestion = given.replace(/[^A-Za-z0-9_.-]+/g, '-').replace(/^[^A-Za-z0-9]+/, '');
  return `${NAME_RULE}. Rename the label ${DUMP_LABEL}.${given}, e.g. to ${DUMP_LABEL}.${suggestion.slice(0, 63) || DEFAULT_DUMP_NAME}.`;
}

/** Returns the invalid names in dump labels. */
function invalidDumpNames(labels: Readonly<Record<string, unknown>>): string[] {
  return Object.keys(labels)
    .filter((label) => label.startsWith(`${DUMP_LABEL}.`))
    .map((label) => label.slice(DUMP_LABEL.length + 1))
    .filter((dumpName) => !name.safeParse(dumpName).success)
    .map((dumpName) => dumpName.slice(0, MAX_SHOWN_CHARS));
}

function parseDumpLabels(
  labels: Readonly<Record<string, unknown>>,
): Pick<DumpCommand, 'name' | 'command' | 'load'>[] {
  return Object.entries(labels).flatMap(([label, command]) => {
    const [, dumpName] = /^cluster-backup\.dump(?:\.(.+))?$/.exec(label) ?? [];
    const isDump = label === DUMP_LABEL || dumpName !== undefined;
    if (!isDump || typeof command !== 'string' || command.trim() === '') return [];
    if (dumpName !== undefined && !name.safeParse(dumpName).success) return [];
    const load = labels[dumpName === undefined ? LOAD_LABEL : `${LOAD_LABEL}.${dumpName}`];
    return [
      {
        name: dumpName ?? DEFAULT_DUMP_NAME,
        command,
        load: typeof load === 'string' ? load : undefined,
      },
    ];
  });
}
