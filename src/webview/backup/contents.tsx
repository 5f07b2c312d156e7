import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { FileReply, FileRequest } from '../../runtime/messages/fileMessages';
import { isRawPath } from '../../core/contents/rawRecords';
import type { ProgressUpdate } from '../../core/ports';
import { amountText, bytesText, counted } from '../../text/figures';
import { timeText, withLocalTimes } from '../../text/localTime';
import { Button, Icon, IconButton, Region, SearchField } from '../components/controls';
import { announceToScreenReader, post, useMessages, useSavedState } from '../components/page';
import { ShareCell, SortHeader } from '../components/table';
import {
  type ContentsLine,
  type ContentsNode,
  ContentsTree,
  type ContentsView,
  notSearchedIn,
} from './contentsTree';

/** A request to move the focus to the contents, and to show only `folder` if it is set. */
export interface FocusRequest {
  folder?: string | undefined;
}

const DEFAULT_VIEW: ContentsView = {
  folder: '',
  text: '',
  sort: { by: 'name', descending: false },
};
const SORT_KEYS = ['name', 'size', 'time'] as const;
/** A larger backup is read again only on request. */
const MAX_AUTOMATIC_BYTES = 2e9;
/** Deeper rows would leave the table. */
const MAX_INDENT = 11;

const send: (request: FileRequest) => void = post;
const indent = (level: number) => ({ '--level': Math.min(level, MAX_INDENT) });
let lastRequestId = 0;

interface ContentsProps {
  /** The size of the file. */
  size: number;
  jump: FocusRequest | undefined;
  /** Whether the file belongs to a cluster, whose other backups have other versions of an object. */
  hasHistory: boolean;
}

/** The objects of a backup, as a tree that loads folders when they are opened, with a search. */
export function Contents({ size, jump, hasHistory }: ContentsProps) {
  const [saved, save] = useSavedState('contents', DEFAULT_VIEW);
  // The tree is changed in place, so a new wrapper object triggers the render.
  const [{ tree }, show] = useState({ tree: new ContentsTree({ ...DEFAULT_VIEW, ...saved }) });
  const [focused, setFocused] = useState<ContentsNode>();
  const [progress, setProgress] = useState<ProgressUpdate>();
  const body = useRef<HTMLTableSectionElement>(null);
  const { folder, text, sort } = tree.view;
  const isLoading = (node: ContentsNode) => [...tree.requests.values()].includes(node);

  const load = (node: ContentsNode, into = tree): void => {
    show({ tree: into });
    if (isLoading(node)) return;
    node.error = undefined;
    into.requests.set(++lastRequestId, node);
    send({ type: 'rows', id: lastRequestId, query: into.query(node) });
  };
  const changeView = (change: Partial<ContentsView>): void => {
    const next = new ContentsTree({ ...tree.view, ...change }, change.sort && tree.openFolders());
    save(next.view);
    load(next.root, next);
  };
  const activate = (node: ContentsNode): void => {
    if (node.kind === 'folder') node.isOpen = !node.isOpen;
    else send({ type: 'open', on: node.path });
    if (node.isOpen && !node.rows) load(node);
    else show({ tree });
  };

  useMessages((reply: FileReply) => {
    if (reply.type === 'contentsProgress') setProgress(reply.progress);
    if (reply.type !== 'rows') return;
    const node = tree.requests.get(reply.id);
    if (node === undefined) return;
    tree.requests.delete(reply.id);
    if (reply.rows) tree.add(node, reply.rows);
    node.error = reply.error;
    const { rows = [], next, files, error } = node;
    const more = next === undefined ? '' : ', and there are more';
    announceToScreenReader(error ?? `${counted(rows.length, 'entry', 'entries')}${more}.`);
    setProgress(undefined);
    show({ tree });
    for (const row of rows) if (row.isOpen && !row.rows) load(row);
    if (files !== undefined && !more && !error && size <= MAX_AUTOMATIC_BYTES) load(node);
  });
  useLayoutEffect(() => {
    if (size <= MAX_AUTOMATIC_BYTES) load(tree.root);
  }, []);
  useLayoutEffect(() => {
    if (jump === undefined) return;
    if (jump.folder !== undefined) changeView({ folder: jump.folder, text: '' });
    document.getElementById('contents')?.scrollIntoView();
    document.getElementById('find')?.focus({ preventScroll: true });
  }, [jump]);

  const lines = tree.lines();
  const nodes = lines.flatMap(({ kind, node }) => (kind === 'node' ? node : []));
  const at = Math.max(0, focused ? nodes.indexOf(focused) : 0);
  const focusRow = (index: number) =>
    body.current?.querySelectorAll<HTMLElement>('tr[tabindex]')[index]?.focus();
  // A button like Show More disappears when its rows have arrived.
  const hadFocus = body.current?.contains(document.activeElement);
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body) focusRow(at);
  });

  /** WAI-ARIA Authoring Practices, Treegrid Pattern, rows first. */
  const onKeyDown = (event: KeyboardEvent): void => {
    const node = nodes[at];
    if (!node || !(event.target instanceof HTMLTableRowElement)) return;
    const { isOpen, kind, parent = tree.root } = node;
    const keys: Record<string, () => unknown> = {
      ArrowDown: () => focusRow(at + 1),
      ArrowUp: () => focusRow(at - 1),
      Home: () => focusRow(0),
      End: () => focusRow(nodes.length - 1),
      Enter: () => activate(node),
      ' ': () => activate(node),
      ArrowRight: () => {
        if (isOpen) focusRow(at + 1);
        else if (kind === 'folder') activate(node);
      },
      ArrowLeft: () => (isOpen ? activate(node) : focusRow(nodes.indexOf(parent))),
    };
    const run = keys[event.key];
    if (!run || event.ctrlKey || event.altKey || event.metaKey) return;
    event.preventDefault();
    run();
  };

  const topSize = (tree.root.rows ?? []).reduce((sum, row) => sum + (row.size ?? 0), 0);
  const objectRow = (node: ContentsNode) => (
    <tr
      key={`${node.kind} ${node.path}`}
      style={indent(node.level - 1)}
      aria-level={node.level}
      aria-expanded={node.kind === 'folder' ? node.isOpen : undefined}
      tabIndex={node === nodes[at] ? 0 : -1}
      onFocus={() => setFocused(node)}
      onClick={({ target }) => {
        const isButton = target instanceof Element && target.closest('button');
        // Ignore a click that selects text: the user wants to copy the name.
        if (!isButton && getSelection()?.isCollapsed !== false) activate(node);
      }}
    >
      <Cells
        node={node}
        name={tree.nameOf(node)}
        whole={node.parent?.size ?? topSize}
        hasHistory={hasHistory}
      />
    </tr>
  );
  const note = ({ kind, node }: ContentsLine) => {
    const button = (title: string) => <Button title={title} onClick={() => load(node)} />;
    const cancel = <Button title="Cancel" icon="close" onClick={() => send({ type: 'cancel' })} />;
    if (kind === 'left') return `Not searched: ${notSearchedIn(node)}`;
    if (kind === 'empty') return text === '' ? 'Empty' : 'No matches';
    if (kind === 'error') return [<span class="error">{node.error}</span>, button('Try Again')];
    if (kind !== 'more' && isLoading(node)) {
      return progress ? [`${progress.phase} ${amountText(progress)}`, cancel] : 'Reading…';
    }
    if (kind === 'reading') return button(`Read ${bytesText(size)} to List the Contents`);
    if (node.next !== undefined) return button('Show More');
    return button(`Also Search in Files (${bytesText(node.files ?? 0)})`);
  };
  const noteRow = (line: ContentsLine) => (
    <tr key={`(${line.kind}) ${line.node.path}`} style={indent(line.node.level)}>
      <td colSpan={5}>
        <div class="name note">{note(line)}</div>
      </td>
    </tr>
  );
  // Matches stay in the order in which they were found.
  const header = (column: number, title: string) =>
    text === '' ? (
      <SortHeader
        column={column === 0 ? { title } : { title, figures: 'count' }}
        at={column}
        sort={{ ...sort, by: SORT_KEYS.indexOf(sort.by) }}
        onSort={(next) => changeView({ sort: { ...next, by: SORT_KEYS[next.by] ?? 'name' } })}
      />
    ) : (
      <th class={column === 0 ? '' : 'number'}>{title}</th>
    );

  return (
    <Region id="contents" title="Contents">
      <SearchField
        name="find"
        label="Find in the contents"
        placeholder="Search names and values"
        value={text}
        onChange={(typed) => changeView({ text: typed })}
      />
      <p class="lead" hidden={folder === ''}>
        Showing only <code>{folder}</code>{' '}
        <Button title="Show All" icon="close" onClick={() => changeView({ folder: '' })} />
      </p>
      <div class="table-frame">
        <table class="data contents" role="treegrid" aria-labelledby="contents-title">
          <thead>
            <tr>
              {header(0, 'Name')}
              {header(1, 'Size')}
              <th class="share">Share</th>
              {header(2, 'Changed')}
              <th class="details">Details</th>
            </tr>
          </thead>
          <tbody ref={body} onKeyDown={onKeyDown}>
            {lines.map((line) => (line.kind === 'node' ? objectRow(line.node) : noteRow(line)))}
          </tbody>
        </table>
      </div>
    </Region>
  );
}

/** Memoized, because each arrow key renders a tree that may have thousands of rows. */
function Cells({
  node,
  name,
  whole: totalSize,
  hasHistory,
}: {
  node: ContentsNode;
  name: string;
  whole: number;
  hasHistory: boolean;
}) {
  const { kind, path, size, objectCount, changed = '', isOpen, facts = {} } = node;
  return useMemo(() => {
    const isFolder = kind === 'folder';
    const more = () => send({ type: isFolder ? 'folderActions' : 'objectActions', on: path });
    const details = Object.entries(facts).flatMap((fact) =>
      fact[1] === node.changed ? [] : fact.join(' '),
    );
    if (node.by === 'value') details.unshift('match in the value');
    return (
      <>
        <td>
          <div class="name">
            <Icon name={isOpen ? 'chevron-down' : 'chevron-right'} class={isFolder ? '' : 'leaf'} />
            <Icon name={isFolder ? (isOpen ? 'folder-opened' : 'folder') : 'file'} class="muted" />
            <code>{name}</code>
            {objectCount !== undefined && <small>{counted(objectCount, 'entry', 'entries')}</small>}
            {node.secret && <Icon name="lock" class="muted" />}
            {node.canRestore && (
              <IconButton
                icon="history"
                title={`Restore Only ${name}…`}
                onClick={() => send({ type: 'restoreOnly', on: path })}
              />
            )}
            {hasHistory && !isFolder && !isRawPath(path) && (
              <IconButton
                icon="versions"
                title={`Show History of ${name}`}
                onClick={() => send({ type: 'history', on: path })}
              />
            )}
            {!isRawPath(path) && (
              <IconButton icon="ellipsis" title={`More for ${name}`} onClick={more} />
            )}
          </div>
        </td>
        <td class="number">
          {size !== undefined && <span title={counted(size, 'byte')}>{bytesText(size)}</span>}
        </td>
        {size === undefined ? <td class="share" /> : <ShareCell part={size} whole={totalSize} />}
        <td class="number changed">
          {typeof changed === 'number' ? `index ${changed}` : changed && timeText(changed)}
        </td>
        <td class="details">{!isFolder && withLocalTimes([kind, ...details].join(' · '))}</td>
      </>
    );
  }, [node, isOpen, totalSize, hasHistory]);
}
