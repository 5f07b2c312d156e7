import { posix } from 'node:path';
import type { ErrorInfo } from '../../core/errors';
import type { ContentsGroup, ContentsItem } from '../../core/model/model';
import type { Flaw } from '../../core/protection/flaws';
import { applicableEntries, type Tone } from '../../core/model/sheet';
import { commands } from '../../ids';
import type { ContentsStore } from '../store/onDemandStore';
import type { ClusterEntry } from '../store/clusterStore';
import { kindText } from '../ui/text';
import { contextValue, errorNode, noteNode, type SheetNode } from './nodes';

type Store = Pick<ContentsStore, 'of' | 'open' | 'close'>;

/** Returns why the backups do not protect an object. */
type ReasonOf = (id: string) => Flaw | undefined;

function iconOf({ definition }: ClusterEntry, kind: string): string | undefined {
  return definition.capabilities.contents?.icons?.[kind];
}

/** A problem always has a word, not only a colour. */
const STATES: Record<ContentsItem['state'], { tone: Tone; icon?: string; word?: string }> = {
  good: { tone: 'good' },
  warning: { tone: 'warning', icon: 'warning', word: 'needs attention' },
  bad: { tone: 'bad', icon: 'error', word: 'failing' },
  idle: { tone: 'info' },
  unknown: { tone: 'info', word: 'state not checked' },
};

const countFailing = (items: readonly ContentsItem[] = []): number =>
  items.reduce(
    (sum, { state, children }) => sum + (state === 'bad' ? 1 : countFailing(children)),
    0,
  );

/** A heading of a cluster's objects. They are loaded while it is expanded. */
export function groupNode(
  entry: ClusterEntry,
  { id: group, title }: { id: string; title: string },
  contents: Store,
  reasonOf?: ReasonOf,
): SheetNode {
  const id = `group:${entry.key}:${group}`;
  const loaded = () => {
    const { groups, error } = contents.of(entry);
    return { groups, error, ...groups?.find((one) => one.id === group) };
  };
  return {
    kind: 'group',
    id,
    entry,
    menu: contextValue('group', { [group]: true }),
    sheet() {
      const { items, warning, error } = loaded();
      const failing = countFailing(items);
      return {
        title,
        subtitle: warning,
        icon: iconOf(entry, group) ?? 'list-tree',
        screenReaderTitle: `${title} of ${entry.config.name}`,
        screenReaderHint: warning,
        words: items && [
          (items.length > 0 || !warning) && String(items.length),
          failing > 0 && `${failing} failing`,
          warning && `${items.length > 0 ? 'some ' : ''}could not be listed`,
          error && 'not up to date',
        ],
      };
    },
    children() {
      contents.open(entry, id);
      return loadedRows(entry, id, contents, { ...loaded(), title }, reasonOf);
    },
    onCollapse: () => contents.close(entry, id),
  };
}

interface Loaded extends Partial<ContentsGroup> {
  /** Undefined until the cluster has responded. */
  groups?: ContentsGroup[] | undefined;
  error?: ErrorInfo | undefined;
}

function loadedRows(
  entry: ClusterEntry,
  id: string,
  store: Store,
  loaded: Loaded,
  reasonOf?: ReasonOf,
): SheetNode[] {
  const { groups, items = [], warning, error, title = 'objects' } = loaded;
  const rows = applicableEntries([
    error && errorNode(entry, 'Could not be loaded', error, id),
    !error && !groups && noteNode(id, 'loading', 'Loading from the cluster…'),
    warning !== undefined && noteNode(id, 'warning', warning),
    ...items.map((item) => itemNode(entry, id, error ? asOutdated(item) : item, store, reasonOf)),
  ]);
  return rows.length > 0 ? rows : [noteNode(id, 'empty', `No ${title.toLowerCase()}`)];
}

/** What ran before the cluster stopped responding may be gone. */
function asOutdated({ state, children, ...item }: ContentsItem): ContentsItem {
  return {
    ...item,
    state: state === 'good' ? 'unknown' : state,
    ...(children && { children: children.map(asOutdated) }),
  };
}

/** @param parent ID of the row above it: an object can appear below several rows */
export function itemNode(
  entry: ClusterEntry,
  parent: string,
  item: ContentsItem,
  store?: Store,
  reasonOf?: ReasonOf,
): SheetNode {
  const { kind, name, path, facts, outOfReach, children = [] } = item;
  // A narrow view cuts off the end, where paths differ.
  const isPath = kind === 'folder';
  const title = isPath ? posix.basename(name) : name;
  const { contents, inside, takenOn } = entry.definition.capabilities;
  const reason = reasonOf?.(item.id);
  const { word } = STATES[item.state];
  const { tone, icon = item.icon ?? iconOf(entry, kind) ?? 'circle-outline' } =
    STATES[reason && item.state !== 'bad' ? 'warning' : item.state];
  const compares = (one: ContentsItem) => contents?.compare?.kinds.includes(one.kind) === true;
  const id = `${parent}>${item.id}`;
  const words = applicableEntries([
    item.description,
    word,
    reason?.label,
    isPath && `in ${posix.dirname(name)}`,
  ]);
  const kindTitle = item.kindTitle ?? kindText(contents?.kindTitles?.[kind] ?? kind);
  // A row may name its kind, which the tooltip begins with.
  const details = words.flatMap((word) => word.split(', '));
  const subtitle = [
    kindTitle,
    ...details.filter((one) => one !== kindTitle.split(' ').at(-1)),
  ].join(', ');
  const notices = [reason && { tone, title: reason.text }];
  const spoken = `${kindTitle} ${title}`;
  return {
    kind: 'item',
    id,
    entry,
    item,
    ...(path !== undefined && { path, command: commands.openItem }),
    menu: contextValue('item', {
      path: path !== undefined,
      compare: path !== undefined || (!outOfReach && compares(item)) || children.some(compares),
      scope: !outOfReach && contents?.scopes.includes(kind),
      rollsBack: !outOfReach && contents?.rollsBack?.includes(kind),
      // An object with a path, or a group of them, that can't be backed up on its own.
      restorable:
        !contents?.scopes.includes(kind) &&
        (path ?? children[0]?.path) !== undefined &&
        inside?.restores?.(item.id),
      takesBackup: !outOfReach && takenOn?.kind === kind,
      [`kind-${kind}`]: true,
    }),
    sheet: () => ({
      title,
      subtitle,
      screenReaderTitle: spoken,
      tone,
      icon,
      words,
      facts,
      notices,
    }),
    children:
      children.length > 0 &&
      (() => children.map((child) => itemNode(entry, id, child, store, reasonOf))),
    ...(item.hasMore &&
      store && {
        children() {
          store.open(entry, id, item.id);
          const state = store.of(entry, item.id);
          return loadedRows(entry, id, store, { ...state, ...state.groups?.[0] }, reasonOf);
        },
        onCollapse: () => store.close(entry, id),
      }),
  };
}
