import type { FilePage } from '../../runtime/messages/fileMessages';
import { locationText } from '../../core/copies/copyAddress';
import { hiddenTexts } from '../../core/operations/copy/copyText';
import {
  type Action,
  applicableEntries,
  errorNotice,
  type Fact,
  factsWithValues,
  type Notice,
  type Sheet,
} from '../../core/model/sheet';
import { FACT } from '../../core/model/backupFacts';
import { backupSheet } from '../../sheets/backup';
import { fileSheet } from '../../sheets/fileSheet';
import { backupPageLayout } from '../../sheets/backupPage';
import { amountText, bytesText } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { incrementalSizeText } from '../../sheets/rows/sizeFacts';

const readAction = (title: string): Action => ({
  id: 'read',
  title,
  icon: 'refresh',
  primary: true,
});

const RESTORE: Action = { id: 'restore', title: 'Restore…', icon: 'history' };

const REPLACE: Action = {
  id: 'replace',
  title: 'Replace from Copy…',
  icon: 'cloud-download',
  primary: true,
};

const OPEN_DATABASE: Action = {
  id: 'openDatabase',
  title: 'Query Database in Backup…',
  icon: 'database',
  hint: 'Starts a temporary database from this backup, and opens its client in a terminal. The real database is not changed.',
};

const FILE_NOTICES: Record<FilePage['file'], Notice | undefined> = {
  same: undefined,
  changed: {
    tone: 'warning',
    title: 'The file has changed on disk. This page shows the previous version.',
    actions: [readAction('Read Again')],
  },
  deleted: {
    tone: 'warning',
    title: 'The file was moved or deleted. This page shows its last known contents.',
  },
};

const UNLOCK_TEXTS = {
  passphrase: {
    wrong: 'The passphrase is not correct.',
    next: 'Enter its passphrase to see the contents. The passphrase is kept in memory only.',
    title: 'Enter Passphrase…',
  },
  openpgp: {
    wrong: 'The backup is not encrypted for this private key.',
    next: 'Choose the private key of a recipient to see the contents.',
    title: 'Choose Private Key…',
  },
};

/** The backup's sheet with its buttons, or why the backup can't be shown yet. */
export function pageSheet(page: FilePage): Sheet {
  const { name, state, file, busy, listed, intactCopy, canReplace = false } = page;
  if (state.kind === 'reading') {
    const { progress = { phase: 'Reading' } } = state;
    const actions = [{ id: 'cancel', title: 'Cancel', icon: 'close' }];
    return { title: name, subtitle: `${progress.phase} ${amountText(progress)}`, actions };
  }
  if (state.kind === 'remote') {
    const read = {
      id: 'read',
      title: `Download ${bytesText(state.bytes)} and Inspect`,
      icon: 'cloud-download',
    };
    return {
      title: name,
      verdict: copyNotice(listed),
      ...manifestFacts(page),
      actions: [
        { ...RESTORE, primary: true, busy },
        read,
        listed?.manifest.databases && OPEN_DATABASE,
      ],
    };
  }
  if (state.kind !== 'shown')
    return { title: name, verdict: unavailableNotice(state), ...manifestFacts(page) };
  const { notRestorable, browsable, vendor, size } = state.shown;
  const backup = listed ?? state.shown.backup;
  const sizeText = (backup && incrementalSizeText(backup.manifest)) ?? bytesText(size);
  const sheet = fileSheet({ ...state.shown, backup }, { time: timeText });
  const hasOnlyTables = Object.values(state.shown.tables ?? {}).some(
    ({ isSelection }) => isSelection,
  );
  const slowAction = { busy: busy === true, disabled: file === 'deleted' };
  const hasCopy = state.shown.error !== undefined && intactCopy !== undefined;
  const restore =
    notRestorable && !hasCopy ? { disabled: true, hint: notRestorable } : { primary: !canReplace };
  const copyAdvice = hasCopy && {
    next: `A restore uses the copy at ${intactCopy}, and verifies it first.`,
  };
  const [verdict, ...notices] = applicableEntries([
    FILE_NOTICES[file],
    sheet.verdict && { ...sheet.verdict, ...copyAdvice },
    copyNotice(listed),
  ]);
  return {
    ...sheet,
    title: name,
    subtitle: `${sheet.title} · ${sizeText}`,
    ...arrangeFacts(sheet, page),
    verdict,
    notices: [...notices, ...applicableEntries(sheet.notices)],
    actions: [
      canReplace && { ...REPLACE, ...slowAction },
      { ...RESTORE, ...slowAction, ...restore },
      browsable && { id: 'browse', title: 'Browse Backup', icon: 'search' },
      listed?.manifest.databases && !hasOnlyTables && OPEN_DATABASE,
      { id: 'verify', title: 'Verify Again', icon: 'verified', ...slowAction },
      vendor?.copyHint !== undefined && {
        id: 'copyJson',
        title: 'Copy as JSON',
        icon: 'json',
        hint: vendor.copyHint,
        ...slowAction,
      },
    ],
  };
}

/** A manifest is not encrypted, so this is known before the file is read. */
function manifestFacts(page: FilePage) {
  const { listed } = page;
  return listed && arrangeFacts({ facts: backupSheet(listed, { time: timeText }).facts }, page);
}

function arrangeFacts(
  sheet: Pick<Sheet, 'facts' | 'sections' | 'verdict'>,
  { listed, summary = [] }: FilePage,
) {
  const facts: Fact[] = factsWithValues(sheet.facts);
  if (listed && !facts.some(([name]) => name === FACT.rehearsal))
    facts.push([FACT.rehearsal, 'never']);
  if (listed && !listed.location && !listed.manifest.copies?.length)
    facts.push([FACT.copy, 'none']);
  return backupPageLayout({ ...sheet, facts }, summary);
}

function copyNotice(file: FilePage['listed']): Notice | undefined {
  if (file?.location === undefined) return undefined;
  const [text] = hiddenTexts(file.location, [file]);
  const title = `Only a copy at ${locationText(file.location)}`;
  return { tone: text === undefined ? 'info' : 'warning', icon: 'cloud', title, text };
}

function unavailableNotice(
  state: Exclude<FilePage['state'], { kind: 'reading' | 'remote' | 'shown' }>,
): Notice {
  if (state.kind === 'cancelled') {
    const title = 'Reading was cancelled';
    return {
      tone: 'info',
      title,
      text: 'Nothing was changed.',
      actions: [readAction('Read File')],
    };
  }
  if (state.kind === 'failed') {
    const log = { id: 'showLog', title: 'Show Log', icon: 'output' };
    return { ...errorNotice(state.error), actions: [readAction('Try Again'), log] };
  }
  const { wrong, next, title } = UNLOCK_TEXTS[state.by];
  return {
    tone: 'info',
    icon: 'lock',
    title: 'This backup is encrypted',
    text: state.wrong ? wrong : undefined,
    next,
    actions: [{ id: 'unlock', title, icon: 'key', primary: true }],
  };
}
