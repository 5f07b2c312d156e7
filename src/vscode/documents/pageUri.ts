import * as vscode from 'vscode';
import { defined } from '../../core/util/defined';
import { type OnMachine, entryTitle } from '../../runtime/cluster/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';

const SCHEME = 'cluster-backup-page';

/** The backup that a page shows. */
export interface PageTarget extends OnMachine {
  /** The cluster's key. */
  cluster: string;
  id: string;
  isHosted: boolean;
}

/**
 * Returns the URI of a backup's page. It names the backup, whose files can change. Its path is the tab's title, which an
 * editor can't set before VS Code 1.106.
 *
 * @param name usually the backup's time
 */
export function pageUri(
  { key, server, config }: Pick<ClusterEntry, 'server' | 'key' | 'config'>,
  name: string,
  { id, isHosted }: Omit<PageTarget, 'cluster' | 'server'>,
): vscode.Uri {
  const title = `${entryTitle({ server, config })} · ${name}`.replace(/[/\\]/g, '∕');
  const query = new URLSearchParams({
    cluster: key,
    [isHosted ? 'hosted' : 'backup']: id,
    ...defined({ server }),
  });
  return vscode.Uri.from({ scheme: SCHEME, path: `/${title}`, query: query.toString() });
}

/** Returns undefined for the URI of a file. */
export function pageTargetOf({ scheme, query }: vscode.Uri): PageTarget | undefined {
  if (scheme !== SCHEME) return undefined;
  const values = new URLSearchParams(query);
  const hosted = values.get('hosted');
  const id = hosted ?? values.get('backup') ?? '';
  return {
    server: values.get('server') ?? undefined,
    cluster: values.get('cluster') ?? '',
    id,
    isHosted: hosted !== null,
  };
}
