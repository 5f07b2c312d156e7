import { readEntry } from '../../core/config/removedCluster';
import { clusterNameProblem } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import { systemById } from '../../systems/registry';
import { addCluster } from '../../core/config/edit';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { dismiss } from '../ui/dismissal';

/** A second cluster that covers what this cluster's backup leaves out, such as the swarm under UCP. */
export interface Companion {
  definition: SystemDefinition;
  /** The title of the button that backs it up: "Back Up the Swarm Too". */
  title: string;
  /** The connection in the companion's configuration. */
  fields: Record<string, unknown>;
}

export function companionOf({ definition, config }: ClusterEntry): Companion | undefined {
  const found = definition.companion?.(config.connection);
  if (found === undefined) return undefined;
  const system = systemById(found.system);
  if (system === undefined) return undefined;
  return { definition: system, title: found.title, fields: found.fields };
}

/**
 * Returns the configured cluster with the companion's system and address. If there is none, asks for a name and adds it
 * to the same file as `entry`.
 */
export async function findOrAddCompanion(
  services: Services,
  entry: ClusterEntry,
  companion: Companion,
): Promise<ClusterEntry> {
  const { store, ui } = services;
  const existing = findCompanion(store.entriesOn(entry), entry, companion);
  if (existing !== undefined) return existing;
  const { file, name: mainName } = entry.config;
  const taken = store.entriesOn(entry).map(({ config }) => config.name);
  const name = await ui.input({
    title: companion.title,
    prompt: `The ${companion.definition.title} cluster of ${mainName} is not configured yet. Enter a name to add it to ${file}.`,
    value: `${mainName}-${companion.definition.id}`,
    validateInput: (value) => clusterNameProblem(value, taken),
  });
  await changeConfigText(services, configFileOf(entry), (text) =>
    addCluster(text, name, buildCompanionEntry(text, mainName, companion)),
  );

  const added = store
    .entriesOn(entry)
    .find(({ config }) => config.file === file && config.name === name);
  // If the new entry is not valid, the Clusters view shows its problem.
  return added ?? dismiss();
}

/** Prefers a cluster from the same file, because two files may name the same engine. */
function findCompanion(
  entries: readonly ClusterEntry[],
  { config: { file } }: Pick<ClusterEntry, 'config'>,
  { definition, fields }: Companion,
): ClusterEntry | undefined {
  const address = definition.secretBinding(definition.schema.parse(fields));
  const found = entries.filter(
    ({ config }) =>
      config.system === definition.id && definition.secretBinding(config.connection) === address,
  );
  return found.find(({ config }) => config.file === file) ?? found[0];
}

/**
 * Builds the companion's entry from the unresolved text of the main cluster, so that relative paths and secret
 * references are kept.
 */
function buildCompanionEntry(
  text: string,
  mainName: string,
  { definition, fields }: Companion,
): Record<string, unknown> {
  const mainEntry = readEntry(text, mainName)?.fields ?? {};
  const inherit = (field: string, value: unknown): [string, unknown] => [
    field,
    mainEntry[field] ?? value,
  ];
  const common = ['backupFolder', 'encryption'].filter((field) => field in mainEntry);
  return {
    system: definition.id,
    ...Object.fromEntries(Object.entries(fields).map(([field, value]) => inherit(field, value))),
    ...Object.fromEntries(common.map((field) => inherit(field, undefined))),
  };
}
