import { useLayoutEffect, useState } from 'preact/hooks';
import type { FilePage, FileReply } from '../../app/messages/fileMessages';
import type { Action } from '../../core/sheet';
import { post, startPage, useMessages, useSaved } from '../components/page';
import { SheetView } from '../components/sheet';
import { Contents } from './contents';
import type { Jump } from './contents';
import { pageSheet } from './pageSheet';
import './backup.css';

function BackupPage() {
  const [page, setPage] = useState<FilePage>();
  const [jump, setJump] = useState<Jump>();
  useMessages((reply: FileReply) => {
    if (reply.type === 'lookInside') setJump({});
    if (reply.type !== 'state') return;
    if (page?.state.kind === 'shown') setJump(undefined);
    setPage(reply);
  });
  if (page === undefined) return null;
  const { name, state } = page;
  const onAction = ({ id, on }: Action) => {
    const request = { type: id, on };
    if (id === 'browse') setJump({ folder: on });
    else post(request);
  };
  const { done = 0, total } = state.kind === 'reading' ? (state.progress ?? {}) : {};
  return (
    <>
      <SheetView sheet={pageSheet(page)} onAction={onAction} />
      {state.kind === 'reading' && (
        <progress aria-label={`Reading ${name}`} {...(total ? { value: done / total } : {})} />
      )}
      {state.kind === 'shown' && <SavedScroll restores={!jump} />}
      {state.kind === 'shown' && state.shown.browsable && (
        <Contents key={state.shown.size} size={state.shown.size} jump={jump} />
      )}
    </>
  );
}

/** Restores the scroll position, and does so again when the first rows have made the page long enough. */
function SavedScroll({ restores }: { restores: boolean }) {
  const [saved, save] = useSaved('scroll', 0);
  const [target] = useState(saved);
  const [hasRows, setHasRows] = useState(false);
  useMessages(({ type }: FileReply) => setHasRows((had) => had || type === 'rows'));
  useLayoutEffect(() => {
    if (restores && target > 0) requestAnimationFrame(() => scrollTo(0, target));
    const keep = () => save(scrollY);
    addEventListener('scrollend', keep);
    return () => removeEventListener('scrollend', keep);
  }, [hasRows]);
  return null;
}

startPage(<BackupPage />);
