import { type Definition, dumpId, type LeftOut } from '../../archive/layout';
import { dumpOwners, ownerId } from './dumpOwners';
import {
  DEFAULT_DUMP_NAME,
  NAME_RULE,
  dumpNameSchema,
  type ConfiguredDumps,
} from '../../config/dumpsField';

/** The label with a dump command. A service with several dumps uses `cluster-backup.dump.NAME`. */
const DUMP_LABEL = 'cluster-backup.dump';
const LOAD_LABEL = 'cluster-backup.load';
/** How many characters of an invalid name a message shows. */
const MAX_SHOWN_CHARS = 100;

/** A dump of the user's, and the commands that write and read it. */
export interface DumpCommand {
  /** `dump/shop_db/dump`. */
  id: string;
  /** ID of the service. */
  serviceId: string;
  service: string;
  name: string;
  command: string;
  load: string | undefined;
  /** Set when the dump has ended: a failure inside its pipe would not have been noticed. */
  isUnchecked?: boolean;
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
    .filter((dumpName) => !dumpNameSchema.safeParse(dumpName).success)
    .map((dumpName) => dumpName.slice(0, MAX_SHOWN_CHARS));
}

function parseDumpLabels(
  labels: Readonly<Record<string, unknown>>,
): Pick<DumpCommand, 'name' | 'command' | 'load'>[] {
  return Object.entries(labels).flatMap(([label, command]) => {
    const [, dumpName] = /^cluster-backup\.dump(?:\.(.+))?$/.exec(label) ?? [];
    const isDump = label === DUMP_LABEL || dumpName !== undefined;
    if (!isDump || typeof command !== 'string' || command.trim() === '') return [];
    if (dumpName !== undefined && !dumpNameSchema.safeParse(dumpName).success) return [];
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
