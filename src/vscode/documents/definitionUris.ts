import * as vscode from 'vscode';
import * as z from 'zod';
import { DEFINITION_SCHEME } from './definitionDocuments';
import { timeText } from '../../text/localTime';

/** Where a file is, unless on this machine. */
const server = z.string().optional();
/** Shows secrets unmasked. */
const secrets = z.literal(true).optional();

const querySchema = z.discriminatedUnion('of', [
  z.object({
    of: z.literal('backup'),
    server,
    /** The backup's file. */
    path: z.string(),
    id: z.string(),
    as: z.enum(['json', 'compose', 'portable']),
    secrets,
  }),
  /** An object in a backup's contents, by its path. */
  z.object({
    of: z.literal('object'),
    server,
    /** The backup's file. Missing for an object of a live cluster. */
    file: z.string().optional(),
    /** The key of the live cluster. */
    cluster: z.string().optional(),
    path: z.string(),
    form: z.enum(['json', 'yaml', 'text', 'binary']),
    secrets,
  }),
  /** A whole export. */
  z.object({ of: z.literal('export'), server, path: z.string(), secrets }),
  z.object({ of: z.literal('live'), cluster: z.string(), id: z.string() }),
  /**
   * A platform's settings before or after a change. The text is in the URI, because it is short and the new settings
   * can't be read from anywhere.
   */
  z.object({ of: z.literal('retention'), text: z.string() }),
  /** A prune plan. It is computed again if the text is no longer cached. */
  z.object({ of: z.literal('prune'), cluster: z.string() }),
  /** A configuration file after a planned change. */
  z.object({ of: z.literal('config'), text: z.string() }),
  /** The empty side of a comparison. */
  z.object({ of: z.literal('nothing') }),
]);

/** Identifies the text of a document. */
export type DefinitionQuery = z.infer<typeof querySchema>;

/** @param title the tab's title, without the file extension */
export function definitionUri(title: string, query: DefinitionQuery): vscode.Uri {
  const extension = fileExtensionOf(query);
  return vscode.Uri.from({
    scheme: DEFINITION_SCHEME,
    // The tab shows only the last path segment, so slashes in the title are replaced by a lookalike.
    path: `/${title.replaceAll('/', '∕')}.${extension}`,
    query: JSON.stringify(query),
  });
}

function fileExtensionOf(query: DefinitionQuery): string {
  if (query.of === 'config') return 'jsonc';
  if (query.of === 'object')
    return query.form === 'json' || query.form === 'yaml' ? query.form : 'txt';
  if (query.of === 'prune') return 'txt';
  return 'as' in query && query.as === 'compose' ? 'yaml' : 'json';
}

/** Returns undefined for a URI that this extension did not create. */
export function parseDefinitionUri(uri: vscode.Uri): DefinitionQuery | undefined {
  try {
    return querySchema.parse(JSON.parse(uri.query));
  } catch {
    return undefined;
  }
}

/** `service/web_api` → `web_api`; `volume/node1/data` → `data on node1`; `marathonApp//shop/web` → `/shop/web`. */
export function objectNameOf(id: string): string {
  const [kind, ...parts] = id.split('/');
  // The name is an absolute path, not a node and a name.
  if (parts[0] === '' && parts.length > 1) return parts.join('/');
  return parts.length === 0 ? (kind ?? id) : parts.reverse().join(' on ');
}

/**
 * Returns `web_api (backup of 3 May 10:00)`.
 *
 * @param noun "backup" or "export"
 */
export function backupObjectTitle(
  id: string,
  created: string | undefined,
  noun = 'backup',
): string {
  const when = created === undefined ? '' : ` of ${timeText(created)}`;
  return `${objectNameOf(id)} (${noun}${when})`;
}
