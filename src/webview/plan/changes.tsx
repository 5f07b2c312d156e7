import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  askedValueOf,
  hasPath,
  isLiveLoad,
  isOnShare,
  isUndoChange,
  renamesGroup,
} from '../../core/model/changeGuards';
import { SAME_DATABASE } from '../../core/model/plan';
import { isActiveChange, nameProblem, selectorOf, withName } from '../../core/model/restoreChoices';
import * as objects from '../../sheets/restoreChanges';
import type { Change, ChangeStatus } from '../../sheets/restoreChanges';
import { secretQuestion } from '../../sheets/planLines';
import { serverNameOf } from '../../sheets/databases';
import { loadedPart, type LoadedPart } from '../../sheets/tableActions';
import { pageText } from '../../text/escape';
import { bytesText, capitalised, counted } from '../../text/figures';
import {
  Button,
  Checkbox,
  Icon,
  CollapsibleLines,
  Link,
  Region,
  SearchField,
  Select,
  TextField,
} from '../components/controls';
import { withUnbrokenCounts } from '../components/counts';
import { useSavedState } from '../components/page';
import { Actions, questionField } from '../components/sheet';
import { LoadChoice } from './loadChoice';
import { ObjectName } from './objectName';
import { isNodeMapping } from '../../sheets/planLineRoles';
import type { PlanState } from './planState';

/** Rows that are added in one frame, so that the page responds while thousands are drawn. */
const ROWS_PER_FRAME = 250;

const MIN_ROWS_FOR_FILTER = 9;

const isUnchanged = (change: Change) =>
  change.code !== SAME_DATABASE &&
  !isLiveLoad(change) &&
  ['leave', 'left', 'notChosen'].includes(objects.changeStatusOf(change));

/** The objects of a backup that change, and the others on request. */
export function Changes(props: { state: PlanState; changes: Change[]; isOver: boolean }) {
  const { state, changes, isOver } = props;
  const [view, saveView] = useSavedState(
    `view.${state.shown.series}`,
    objects.DEFAULT_CHANGES_VIEW,
  );
  const [limit, setLimit] = useState(ROWS_PER_FRAME);
  const [showsAll, setShowsAll] = useSavedState(`all.${state.shown.series}`, false);
  // A row that was listed stays, so that it does not vanish when its checkbox is cleared.
  const listed = useRef(new Set<string>()).current;
  for (const change of changes) if (!isUnchanged(change)) listed.add(change.id);
  const [renamable, ...moreRenamable] = changes.filter(renamesGroup);
  if (renamable && moreRenamable.length === 0) listed.add(renamable.id);
  const others = changes.filter(({ id }) => !listed.has(id));
  const isFiltered =
    view.filter !== '' ||
    changes.some((one) => view.statuses.includes(objects.changeStatusOf(one)));
  const isFolded = !showsAll && !isFiltered;
  const groups = useMemo(
    () =>
      objects
        .groupChanges(changes, view)
        .map((group) => ({
          ...group,
          changes: group.changes.filter(({ id }) => !isFolded || listed.has(id)),
        }))
        .filter((group) => group.changes.length > 0),
    [changes, view, isFolded],
  );
  const hasTools = isFiltered || (isFolded ? listed.size : changes.length) >= MIN_ROWS_FOR_FILTER;
  const shown = groups.flatMap((group) => group.changes);
  const hasSizes = shown.some(({ bytes }) => bytes !== undefined);
  const drawn = new Set(shown.slice(0, limit));
  useEffect(() => (limit < shown.length ? setLimit(limit + ROWS_PER_FRAME) : undefined));
  const setView = (change: Partial<typeof view>) => {
    saveView({ ...view, ...change });
    setLimit(ROWS_PER_FRAME);
  };
  const statusFilter = ([status, text]: [ChangeStatus, string]) => {
    const isOn = view.statuses.includes(status);
    const statuses = isOn ? view.statuses.filter((s) => s !== status) : [...view.statuses, status];
    return (
      <button key={status} class="button" aria-pressed={isOn} onClick={() => setView({ statuses })}>
        <Icon name={objects.statusLabel(status, changes[0]).icon} /> {text}
      </button>
    );
  };
  const wholeOf = ([member]: Change[]) =>
    view.by === 'group' ? objects.renamableGroupOf(member, changes) : undefined;
  // A group's title changes while its new name is typed.
  const groupRows = ({ title, changes: groupChanges }: (typeof groups)[number], whole?: Change) => (
    <tbody key={whole?.id ?? title}>
      {(view.by === 'kind' || groupKind !== undefined) && (
        <tr class="group">
          <th scope="rowgroup" colSpan={hasSizes ? 4 : 3}>
            <SelectionCheckbox state={state} changes={groupChanges} name={title} />
            {whole && state.isEditable && <RenameField state={state} change={whole} />}
          </th>
        </tr>
      )}
      {groupChanges.map(
        (change) =>
          drawn.has(change) && (
            <CachedRow key={change.id} state={state} change={change} by={view.by} />
          ),
      )}
    </tbody>
  );
  const groupKind = objects.groupKindOf(changes);
  const groupings = [
    { value: 'group', label: capitalised(groupKind ?? 'nothing') },
    { value: 'kind', label: 'Kind' },
  ] as const;
  const title =
    state.shown.outcome?.kind === 'done' ? 'What changed' : isOver ? 'Result' : 'What changes';
  const tools = (
    <>
      <div class="actions" role="group" aria-label="Which objects">
        <SearchField
          label="Filter"
          placeholder={groupKind ? `Name, kind, ${groupKind}, reason` : 'Name, kind, reason'}
          value={view.filter}
          onChange={(filter) => setView({ filter })}
        />
        <Select
          label="Group by"
          value={view.by}
          options={groupings}
          onChange={(by) => setView({ by })}
        />
      </div>
      <div class="actions" role="group" aria-label="Show only">
        {objects.statusCounts(changes).map(statusFilter)}
        {state.isEditable && (
          <span class="actions selection">
            {shown.filter(state.isChosen).length} of {counted(shown.length, 'object')} chosen
            <Link hint="Chooses the objects in the list" onClick={() => state.choose(shown, true)}>
              Choose All
            </Link>
            <Link
              hint="Leaves out the objects in the list"
              onClick={() => state.choose(shown, false)}
            >
              Choose None
            </Link>
          </span>
        )}
      </div>
    </>
  );
  return (
    <Region id="changes" title={title}>
      {hasTools && tools}
      <div class="table-frame limited" hidden={shown.length === 0}>
        <table
          class={hasSizes ? 'data changes' : 'data changes without-sizes'}
          aria-label={title}
          aria-busy={state.busy || limit < shown.length}
        >
          <thead>
            <tr>
              <th>Object</th>
              <th>{isOver ? 'Result' : 'Action'}</th>
              <th>Details</th>
              <th class="number">Size</th>
            </tr>
          </thead>
          {groups
            .filter((group) => group.changes.some((one) => drawn.has(one)))
            .map((group) => groupRows(group, wholeOf(group.changes)))}
        </table>
      </div>
      {shown.length === 0 && (
        <p class="muted">
          {isFiltered ? 'No matches. Clear the filter to see all objects.' : 'Nothing.'}
        </p>
      )}
      {others.length > 0 && !isFiltered && (
        <button class="link fold" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          <Icon name={showsAll ? 'triangle-down' : 'triangle-right'} class="inline" />
          {counted(others.length, 'object stays as it is', 'objects stay as they are')}
        </button>
      )}
    </Region>
  );
}

function SelectionCheckbox(props: {
  state: PlanState;
  changes: Change[];
  name: string;
  hideLabel?: boolean;
}) {
  const { state, changes, name, hideLabel = false } = props;
  if (!state.isEditable) return hideLabel ? null : <>{pageText(name)}</>;
  const all = changes.every(state.isChosen);
  return (
    <Checkbox
      label={pageText(name)}
      hideLabel={hideLabel}
      value={all}
      mixed={!all && changes.some(state.isChosen)}
      onChange={(chosen) => state.choose(changes, chosen)}
    />
  );
}

interface RowProps {
  state: PlanState;
  change: Change;
  by?: 'group' | 'kind';
}

/** A memoized row. Each plan has new objects, so they are compared by content. */
function CachedRow(props: RowProps) {
  const { state, change, by } = props;
  const { conflict, conflicts, rename } = state.choices;
  const content = useMemo(() => JSON.stringify(change), [change]);
  const choices = [state.isChosen(change), conflict, conflicts?.[change.id], rename?.[change.id]];
  const hasOtherNode = state.shown.plan.items.some(isNodeMapping);
  return useMemo(
    () => <ChangeRow {...props} hasOtherNode={hasOtherNode} />,
    [content, by, hasOtherNode, state.isEditable, ...choices],
  );
}

function partText({ dump, database, isTable, tableNoun }: LoadedPart): string {
  return `${isTable ? `${tableNoun} of ${database}` : 'database'}, from ${serverNameOf(dump)}`;
}

function ChangeRow({ state, change, by, hasOtherNode }: RowProps & { hasOtherNode: boolean }) {
  const { id, kind, name, bytes, result } = change;
  const asks = askedValueOf(change);
  const part = loadedPart(state.shown.plan, id);
  const title = objects.changeTitle(part ? { ...change, name: part.name } : change);
  const isLoaded = part !== undefined && isLiveLoad(change);
  // A table that only gets the rows that went with another table's can't be replaced or copied.
  const hasWays = isLoaded && change.renamable;
  const differences = objects.listedDifferences(change);
  const { isEditable } = state;
  const general = objects.conflictPolicyChoice(state.shown.plan, state.choices);
  const choices = { ...state.choices, conflict: general.value };
  const [expanded, expand] = useSavedState(`differences.${state.shown.series}.${id}`, false);
  const status = objects.changeStatusOf({ ...change, chosen: state.isChosen(change) });
  const { icon, tone, badge } = objects.statusLabel(status, change);
  // Volumes of two nodes can have the same name.
  const node =
    !hasPath(change) && id.endsWith(`/${name}`)
      ? selectorOf(change).name.slice(0, -name.length - 1)
      : '';
  const origin = node && ` ${hasOtherNode ? 'from' : 'on'} ${node}`;
  const hasShareFiles = isOnShare(change) && change.shareId === undefined;
  const detail =
    (by === 'kind' && change.group
      ? objects.groupTitle(objects.groupKindOf([change]), change.group)
      : kind) + (hasShareFiles ? ' on a share' : origin);
  const isInPlace = isLoaded && change.action !== 'create' && change.target === undefined;
  const canRename = !isInPlace && objects.canChooseNewName(change, choices);
  // The reason of a restore's deletion says what is kept.
  const isOverwritten = change.action !== 'delete' || isUndoChange(change);
  const losesData = change.destructive && isActiveChange(change) && isOverwritten;
  const ownPolicy = choices.conflicts?.[id];
  // Some objects, such as a folder in place of a file, are replaced only on request.
  const isSkipped = status === 'conflict' && !ownPolicy && !state.choices.conflict;
  const policy = {
    key: `policy:${id}`,
    title: 'If it already exists:',
    value: ownPolicy,
    options: [
      { value: '', label: 'Default', detail: isSkipped ? 'skip' : general.value },
      ...general.options.map(({ value, label }) => ({ value, label })),
    ],
  };
  return (
    <tr class={status === 'notChosen' ? 'muted' : ''} data-key={`row:${id}`}>
      <th scope="row" title={id}>
        <div class="chosen-object">
          <SelectionCheckbox state={state} name={title} changes={[change]} hideLabel />
          <div>
            {part ? (
              pageText(title)
            ) : (
              <ObjectName
                state={state}
                path={id}
                isMoved={hasPath(change) && change.path !== id}
                name={title}
              />
            )}
            <span class="second">{pageText(part ? partText(part) : detail)}</span>
          </div>
        </div>
      </th>
      <td>
        <Icon name={icon} class={`inline ${tone}`} /> {badge}
      </td>
      <td>
        {isEditable && hasWays && <LoadChoice state={state} change={change} />}
        <p>{withUnbrokenCounts(objects.changeReasonText(change) ?? '')}</p>
        {objects.sideEffectGroups(change).map(({ title, lines }) => (
          <CollapsibleLines
            key={title}
            lines={lines.map((line) => `${title} ${pageText(line)}`)}
            first={6}
          />
        ))}
        {losesData && !result && (
          <p>
            <Icon name="flame" class="inline bad" />
            {change.kind === 'service'
              ? 'Its present settings are lost.'
              : 'Existing data is lost.'}
          </p>
        )}
        {differences.length > 0 && !result && (
          <details open={expanded} onToggle={(event) => expand(event.currentTarget.open)}>
            <summary>{counted(differences.length, 'difference')}</summary>
            <CollapsibleLines lines={differences.map(pageText)} first={Infinity} />
          </details>
        )}
        {isEditable && asks && change.chosen && questionField(secretQuestion(id, asks))}
        {isEditable &&
          !isLoaded &&
          objects.canChooseConflictPolicy(change, choices) &&
          questionField(policy)}
        <div class="row-buttons">
          {isEditable && canRename && <RenameField state={state} change={change} />}
          {isEditable && part && <Actions actions={part.actions} label={part.name} />}
        </div>
      </td>
      <td class="number">
        {bytes !== undefined && <span title={counted(bytes, 'byte')}>{bytesText(bytes)}</span>}
      </td>
    </tr>
  );
}

/** A button that opens a field for a new name. Enter accepts the name, and Escape restores the previous one. */
function RenameField({ state, change }: RowProps) {
  const { id, name, target = name } = change;
  const current = state.choices.rename?.[id] ?? '';
  // Null after the field was closed, so that the button gets the focus back.
  const [draft, setDraft] = useState<{ before: string; text: string } | null>();
  const frame = useRef<HTMLDivElement>(null);
  const problemOf = (text: string) => nameProblem(state.shown.plan.changes ?? [], change, text);
  const problem = problemOf(draft?.text ?? '');
  useLayoutEffect(() => {
    if (draft !== undefined) frame.current?.querySelector<HTMLElement>('input, button')?.focus();
  }, [!draft]);
  useLayoutEffect(() => {
    if (problem === undefined) return undefined;
    state.problems.set(id, problem);
    state.redraw();
    return () => {
      state.problems.delete(id);
      state.redraw();
    };
  }, [problem]);
  const onChange = (text: string) => {
    setDraft({ before: current, ...draft, text });
    if (text !== current && !problemOf(text)) state.change(withName(state.choices, id, text));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing || !(event.key === 'Escape' || (event.key === 'Enter' && !problem)))
      return;
    event.preventDefault();
    if (event.key === 'Escape') onChange(draft?.before ?? '');
    setDraft(null);
  };
  const field = { name: `name:${id}`, placeholder: target, problem, onChange, onKeyDown };
  const button = { label: `Rename ${name}…`, hint: 'Restores the object under another name' };
  return (
    <div ref={frame}>
      {draft && <TextField label="New name:" value={draft.text} {...field} />}
      {!draft && <Button title="Rename…" onClick={() => onChange(current)} {...button} />}
    </div>
  );
}
