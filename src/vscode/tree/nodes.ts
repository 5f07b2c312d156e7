import { takenAtOf } from '../../core/policy/policyBackup';
import type { StoredBackup } from '../../core/backups/backup';
import type { ConfigProblem } from '../../core/config/parse';
import { defined } from '../../core/util/defined';
import type { ErrorInfo } from '../../core/errors';
import type { ContentsItem, HostedBackup } from '../../core/model';
import { commands } from '../../ids';
import type { CommandId } from '../../ids';
import type { RowSheet } from '../../sheets/row';
import { dayText } from '../../text/localTime';
import type { ClusterEntry } from '../store/clusterStore';

/** A node of the Clusters tree. Commands get a node as their argument. */
export type ClusterTreeNode = ClusterNode | BackupNode | SheetNode;

export interface ClusterNode {
  kind: 'cluster';
  entry: ClusterEntry;
}

export interface BackupNode {
  kind: 'backup';
  entry: ClusterEntry;
  backup: StoredBackup;
}

/** A part of a configuration file that can't be used. */
export interface ProblemNode {
  problem: ConfigProblem & { file: string };
}

type NoteKind = 'warning' | 'loading' | 'empty' | 'info';
type HostedKind = 'hostedGroup' | 'hostedHeading' | 'hosted' | 'hostedPart';

/** A row that is rendered from its own sheet. */
export interface SheetNode extends Partial<ProblemNode> {
  kind: 'backups' | 'backupPage' | 'group' | 'item' | 'error' | 'problem' | HostedKind | NoteKind;
  /** Unique in the tree. */
  id?: string;
  entry?: ClusterEntry;
  item?: ContentsItem;
  hosted?: HostedBackup;
  /** The backup that the row's command applies to. */
  backup?: StoredBackup;
  error?: ErrorInfo;
  sheet: (now: Date) => RowSheet;
  /** The context value that menus match. Defaults to the kind. */
  menu?: string;
  /** Runs on a click. */
  command?: CommandId;
  children?: false | (() => ClusterTreeNode[]);
  onCollapse?: () => void;
}

/** Joins `kind` and the sorted flags into the value that menus match: `backup+encrypted+verified`. */
export function contextValue(kind: string, flags: Record<string, boolean | undefined>): string {
  const on = Object.keys(flags).filter((name) => flags[name]);
  return [kind, ...on.sort()].join('+');
}

/** A row of text. @param parent ID of the row above it */
export function noteNode(parent: string, kind: NoteKind, title: string): SheetNode {
  const tone = kind === 'warning' ? kind : 'info';
  const icon = kind === 'loading' ? 'loading~spin' : tone;
  return { kind, id: `${kind}:${parent}:${title}`, sheet: () => ({ title, tone, icon }) };
}

/** A failure. A click offers what to do about it. */
export function errorNode(
  entry: ClusterEntry,
  title: string,
  error: ErrorInfo,
  parent = entry.key,
): SheetNode {
  const { message, next, code } = error;
  const verdict = { tone: 'bad', title: message, next: `${next} [${code}]` } as const;
  return {
    kind: 'error',
    id: `error:${parent}:${code}:${message}`,
    entry,
    error,
    command: commands.showState,
    menu: contextValue('error', { locked: code === 'config.secretMissing' }),
    sheet: () => ({ title, verdict, words: [message], screenReaderHint: next }),
  };
}

/** How many backups are shown at once. */
export const PAGE_SIZE = 200;

/** The newest backups, followed by one row for each page of older ones. */
export function paginate(parent: string, nodes: (BackupNode | SheetNode)[], plural = 'Backups') {
  const rows = nodes.slice(0, PAGE_SIZE);
  for (let from = PAGE_SIZE; from < nodes.length; from += PAGE_SIZE) {
    const page = nodes.slice(from, from + PAGE_SIZE);
    const days = [page.at(-1), page[0]].flatMap((node) => {
      const time =
        node?.kind === 'backup' ? takenAtOf(node.backup.files[0].manifest) : node?.hosted?.created;
      return time === undefined ? [] : dayText(time);
    });
    const title = `${plural} ${from + 1} to ${from + page.length}`;
    const sheet = () => ({ title, words: [days.join(' – ')] });
    rows.push({
      ...defined({ entry: page[0]?.entry }),
      kind: 'backupPage',
      id: `page:${parent}:${from}`,
      sheet,
      children: () => page,
    });
  }
  return rows;
}
