import { useEffect, useMemo } from 'preact/hooks';
import {
  type Action,
  applicableEntries,
  type Cell,
  type Column,
  type Row,
  sortRows,
  type Table,
  TONE_ICONS,
  totalsOf,
} from '../../core/model/sheet';
import { pageText } from '../../text/escape';
import { bytesText, counted, countText } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { percentText } from './format';
import { Button, Icon, IconButton, CollapsibleLines, Link, Region, SearchField } from './controls';
import { announceToScreenReader, useSavedState } from './page';

/** Further rows can be found with the filter. */
const MAX_ROWS = 1_000;
const MIN_ROWS_FOR_FILTER = 12;

export interface Sort {
  by: number;
  descending: boolean;
}

/** A table that can be sorted, and filtered if it is long. */
export function TableView({
  table,
  onAction,
}: {
  table: Table;
  onAction?: ((action: Action) => void) | undefined;
}) {
  const { id, title, noun, columns, rows, sortBy: by = -1 } = table;
  const [filter, setFilter] = useSavedState(`${id}.filter`, '');
  const [sort, onSort] = useSavedState(`${id}.sort`, { by, descending: !!columns[by]?.figures });
  const texts = useMemo(() => rows.map(searchText), [rows]);
  const matches = rows.filter((_, at) => texts[at]?.includes(filter.trim().toLowerCase()));
  const all = counted(rows.length, ...noun);
  const count = matches.length === rows.length ? all : `${countText(matches.length)} of ${all}`;
  const truncationNote =
    matches.length > MAX_ROWS ? `. The first ${countText(MAX_ROWS)} are shown: filter them.` : '';
  useEffect(
    () => (filter === '' ? undefined : announceToScreenReader(count + truncationNote)),
    [filter],
  );
  const totals = totalsOf(table);
  const share = table.total ? columns.findIndex(({ figures }) => figures === 'bytes') : -1;
  const hasActions = rows.some(({ actions }) => actions !== undefined);
  const row = ({ cells, open, actions }: Row) => (
    <tr>
      {columns.map((column, at) =>
        at === 0 ? (
          <th scope="row">
            {open ? (
              <Link hint={open.title} onClick={() => onAction?.(open)}>
                {cellContent(cells[0] ?? '', column)}
              </Link>
            ) : (
              cellContent(cells[0] ?? '', column)
            )}
          </th>
        ) : (
          <td class={column.figures && 'number'} data-title={column.title}>
            {cellContent(cells[at] ?? '', column)}
          </td>
        ),
      )}
      {share >= 0 && <ShareCell part={Number(cells[share]) || 0} whole={Number(totals[share])} />}
      {hasActions && (
        <td class="row-actions">
          {applicableEntries(actions).map((action) => {
            const View = action.icon === undefined ? Button : IconButton;
            return <View {...action} onClick={() => onAction?.(action)} />;
          })}
        </td>
      )}
    </tr>
  );
  return (
    <Region id={id} title={title} subtitle={count + truncationNote}>
      {table.about && <p class="muted lead">{table.about}</p>}
      {(rows.length >= MIN_ROWS_FOR_FILTER || filter !== '') && (
        <SearchField label={`Filter ${title.toLowerCase()}`} value={filter} onChange={setFilter} />
      )}
      <div class={table.isLimited ? 'table-frame limited' : 'table-frame'}>
        <table class="data" aria-labelledby={`${id}-title`}>
          <thead>
            <tr>
              {columns.map((column, at) => (
                <SortHeader column={column} at={at} sort={sort} onSort={onSort} />
              ))}
              {share >= 0 && <th class="share">Share</th>}
              {hasActions && <th aria-label="Actions" />}
            </tr>
          </thead>
          <tbody>{sortRows(matches, sort.by, sort.descending).slice(0, MAX_ROWS).map(row)}</tbody>
          {table.total && <tfoot>{row({ cells: [`Total: ${all}`, ...totals.slice(1)] })}</tfoot>}
        </table>
      </div>
    </Region>
  );
}

function cellContent(cell: Cell, { figures }: Column) {
  if (typeof cell === 'string') return pageText(cell) || undefined;
  if (typeof cell === 'number') {
    return figures === 'bytes' ? (
      <span title={counted(cell, 'byte')}>{bytesText(cell)}</span>
    ) : (
      countText(cell)
    );
  }
  const { as, tone, icon, lines = [] } = cell;
  const text = as === 'time' ? timeText(cell.text) : pageText(cell.text);
  return (
    <>
      {tone && <Icon name={icon ?? TONE_ICONS[tone]} class={`inline ${tone}`} />}
      {as === 'code' ? <code>{text}</code> : text}
      <CollapsibleLines lines={lines.map(pageText)} first={4} />
    </>
  );
}

function searchText({ cells }: Row): string {
  const texts = cells.flatMap((cell) =>
    typeof cell === 'object' ? [cell.text, ...(cell.lines ?? [])] : [cell],
  );
  return texts.join('\n').toLowerCase();
}

export function ShareCell({ part, whole }: { part: number; whole: number }) {
  return (
    <td class="share">
      <div>
        <progress value={part} max={whole || 1} aria-hidden="true" />
        <span>{percentText(part, whole)}</span>
      </div>
    </td>
  );
}

/** The first click sorts text in ascending order, and numbers in descending order. */
export function SortHeader(props: {
  column: Column;
  at: number;
  sort: Sort;
  onSort: (sort: Sort) => void;
}) {
  const { column, at, sort, onSort } = props;
  const order = sort.by !== at ? 'none' : sort.descending ? 'descending' : 'ascending';
  const descending = sort.by === at ? !sort.descending : column.figures !== undefined;
  return (
    <th scope="col" class={column.figures && 'number'} aria-sort={order}>
      <button type="button" class="sort" onClick={() => onSort({ by: at, descending })}>
        <span>{column.title}</span>
        <Icon name={sort.descending ? 'arrow-down' : 'arrow-up'} />
      </button>
    </th>
  );
}
