import { useLayoutEffect, useState } from 'preact/hooks';
import type { FilePage, FileReply } from '../../runtime/messages/fileMessages';
import { applicableEntries, type Action } from '../../core/model/sheet';
import { tablesTable } from '../../sheets/databases';
import { tableActions } from '../../sheets/tableActions';
import { post, startPage, useMessages, useSavedState } from '../components/page';
import { SheetView } from '../components/sheet';
import { TableView } from '../components/table';
import { Contents, type FocusRequest } from './contents';
import { pageSheet } from './pageSheet';
import '../components/summary.css';
import './backup.css';

function BackupPage() {
  const [page, setPage] = useState<FilePage>();
  const [focusRequest, setFocusRequest] = useState<FocusRequest>();
  useMessages((reply: FileReply) => {
    if (reply.type !== 'state') return;
    if (page?.state.kind === 'shown') setFocusRequest(undefined);
    setPage(reply);
  });
  if (page === undefined) return null;
  const { name, state } = page;
  const onAction = ({ id, on }: Action) => {
    const request = { type: id, on };
    if (id === 'browse') setFocusRequest({ folder: on });
    else post(request);
  };
  const { done = 0, total } = state.kind === 'reading' ? (state.progress ?? {}) : {};
  const sheet = pageSheet(page);
  const tables = applicableEntries(sheet.tables);
  // People look for a table more often than for a file, so those come before the contents.
  const ofDatabases = tablesTable(
    state.kind === 'shown' ? state.shown.tables : {},
    Infinity,
    tableActions,
  );
  return (
    <>
      <SheetView
        sheet={{ ...sheet, tables: tables.filter(({ id }) => id !== ofDatabases.id) }}
        onAction={onAction}
      >
        {ofDatabases.rows.length > 0 && <TableView table={ofDatabases} onAction={onAction} />}
        {state.kind === 'shown' && state.shown.browsable && (
          <Contents
            key={state.shown.size}
            size={state.shown.size}
            jump={focusRequest}
            hasHistory={page.listed !== undefined}
          />
        )}
      </SheetView>
      {state.kind === 'reading' && (
        <progress aria-label={`Reading ${name}`} {...(total ? { value: done / total } : {})} />
      )}
      {state.kind === 'shown' && <SavedScroll restores={!focusRequest} />}
    </>
  );
}

/** Restores the scroll position, and does so again when the first rows have made the page long enough. */
function SavedScroll({ restores }: { restores: boolean }) {
  const [saved, save] = useSavedState('scroll', 0);
  const [target] = useState(saved);
  const [hasRows, setHasRows] = useState(false);
  useMessages(({ type }: FileReply) => setHasRows((had) => had || type === 'rows'));
  useLayoutEffect(() => {
    if (restores && target > 0) requestAnimationFrame(() => scrollTo(0, target));
    const saveScroll = () => save(scrollY);
    addEventListener('scrollend', saveScroll);
    return () => removeEventListener('scrollend', saveScroll);
  }, [hasRows]);
  return null;
}

startPage(<BackupPage />);
