import * as z from 'zod';
import { objectAt, textAt } from '../archive/jsonValues';
import { dumpId, type Definition } from '../archive/layout';
import type { LeftOut } from '../archive/layout';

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
      service: z.string().min(1).describe('Name of the service, e.g. "shop_db".'),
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
  return definitions
    .filter(({ kind }) => kind === 'service' || kind === 'container')
    .flatMap((definition) => {
      const service = definition.name;
      const { value } = definition;
      const serviceId = textAt(value, 'ID') ?? textAt(value, 'Id') ?? '';
      const found = new Map(parseDumpLabels(labelsIn(definition)).map((one) => [one.name, one]));
      for (const one of configured) {
        if (one.service !== service) continue;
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

/** Dumps of the configuration whose service was not found: its name may be misspelled. */
export function unknownDumps(
  definitions: readonly Definition[],
  configured: ConfiguredDumps = [],
): LeftOut {
  const names = new Set(
    definitions.flatMap(({ kind, name }) =>
      kind === 'service' || kind === 'container' ? [name] : [],
    ),
  );
  const unknown = configured.filter(({ service }) => !names.has(service));
  return {
    left: unknown.map(({ service, name = DEFAULT_DUMP_NAME }) => ({
      kind: 'dump',
      name: `${service}/${name}`,
      reason: 'notKept',
      message: `No service or container called "${service}" was found. Check "dumps" in the configuration.`,
    })),
    incomplete: unknown.map(({ service, name = DEFAULT_DUMP_NAME }) => dumpId(service, name)),
  };
}

/** Reports dump labels with invalid names. Their commands do not run. */
export function misnamedDumps(definitions: readonly Definition[]): LeftOut {
  const misnamed = definitions.flatMap((definition) =>
    invalidDumpNames(labelsIn(definition)).map((dumpName) => ({
      service: definition.name,
      given: dumpName,
    })),
  );
  return {
    left: misnamed.map(({ service, given: dumpName }) => {
      const suggestion = dumpName.replace(/[^A-Za-z0-9_.-]+/g, '-').replace(/^[^A-Za-z0-9]+/, '');
      return {
        kind: 'dump',
        name: `${service}/${dumpName}`,
        reason: 'notKept',
        message: `${NAME_RULE}. Rename the label ${DUMP_LABEL}.${dumpName}, e.g. to ${DUMP_LABEL}.${suggestion.slice(0, 63) || DEFAULT_DUMP_NAME}.`,
      };
    }),
    incomplete: misnamed.map(({ service, given: dumpName }) => dumpId(service, dumpName)),
  };
}

/** Returns the labels of a service and its containers, or of a standalone container. */
function labelsIn({ kind, value }: Definition): Readonly<Record<string, unknown>> {
  if (kind === 'container') return objectAt(value, 'Config', 'Labels');
  if (kind !== 'service') return {};
  const spec = objectAt(value, 'Spec');
  const container = objectAt(spec, 'TaskTemplate', 'ContainerSpec');
  return { ...objectAt(container, 'Labels'), ...objectAt(spec, 'Labels') };
}

/** Whether there is a dump label, valid or not. */
export function hasDumpLabels(labels: Readonly<Record<string, unknown>>): boolean {
  return parseDumpLabels(labels).length + invalidDumpNames(labels).length > 0;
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
