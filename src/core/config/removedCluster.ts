import { getNodeValue } from 'jsonc-parser';
import type { SystemDefinition } from '../ports';
import { configErrors } from './configErrors';
import { editConfig } from './edit';
import { liftConfig } from './liftConfig';
import { connectionFieldsOf } from './recoveredEntry';
import { nodeAt, parseJsonc } from './textFile';

type Fields = Readonly<Record<string, unknown>>;

/** What is left of a cluster that is no longer in the configuration. */
export interface RemovedCluster {
  name: string;
  file: string;
  backupFolder: string;
  /** As it was written. Absent like `connection` if the cluster was deleted from its file by hand. */
  entry?: Fields;
  connection?: Fields;
  backupCount: number;
  /** The time of its newest backup, in milliseconds since 1970. */
  newest: number | undefined;
  /** The `source` of its newest backup. If that has no ID, the origin at its last health check before the removal. */
  origin: Readonly<Record<string, string>> | undefined;
  /** Its newest backup is encrypted with a passphrase. */
  hasPassphrase: boolean;
}

/** Returns an entry without the address and the login, which a set-up has just asked for and tested. */
export function withoutConnection(entry: Fields, system: SystemDefinition): Fields {
  const connecting = ['insecureSkipVerify', ...connectionFieldsOf(system)];
  return Object.fromEntries(Object.entries(entry).filter(([field]) => !connecting.includes(field)));
}

/** Returns a cluster's entry, and its text with the comments in it. */
export function readEntry(text: string, name: string) {
  const node = entryNode(text, name);
  if (node?.type !== 'object') return undefined;
  const source = text.slice(node.offset, node.offset + node.length);
  return { fields: liftConfig(JSON.parse(JSON.stringify(getNodeValue(node))) as Fields), source };
}

/**
 * Adds the text of a removed entry to a file that may have been edited since.
 *
 * @throws `config.nameTaken`, `config.invalid`
 */
export function withEntryAgain(text: string, name: string, source: string): string {
  const [problem] = parseJsonc(text).problems;
  if (problem !== undefined) {
    throw configErrors.invalid({
      message: `"${name}" was not added again, because the configuration has a mistake. ${problem.message}`,
      next: 'Correct the configuration, and add the cluster. Its settings are then proposed.',
    });
  }
  if (entryNode(text, name) !== undefined) {
    throw configErrors.nameTaken({
      message: `The removal was not undone, because a cluster named "${name}" was added since.`,
      next: 'Check the settings of that cluster. It has the backups of the removed one.',
    });
  }
  const added = editConfig(text, ['clusters', name], {});
  const { offset = 0, length = 0 } = entryNode(added, name) ?? {};
  return added.slice(0, offset) + source + added.slice(offset + length);
}

function entryNode(text: string, name: string) {
  const { tree } = parseJsonc(text);
  return tree && nodeAt(tree, ['clusters', name]);
}
