import { posix } from 'node:path';
import type { FolderAnswers, FolderQuestion } from '../../flows/folders/decideFolders';
import type { PickItem } from '../ui/quickPickItems';
import type { Ui } from '../ui/ui';

type Row = FolderQuestion['rows'][number];

interface FolderPick extends PickItem {
  row?: Row;
}

const ADD_PATTERN: FolderPick = {
  icon: 'filter',
  label: 'Exclude by Pattern…',
  detail: 'Asks next for files to leave out of all folders, such as cache/ or *.log',
  alwaysShow: true,
};

/** Shows the folders, with a tick for those to back up. @throws `core.cancelled` */
export async function pickFolders(
  ui: Pick<Ui, 'pickMany' | 'input'>,
  title: string,
  { rows, problemOf }: FolderQuestion,
): Promise<FolderAnswers> {
  const picked = await ui.pickMany([...rows.map(toPick), ADD_PATTERN], {
    title,
    placeHolder: 'Select the folders to back up. The others are excluded.',
    matchOnDescription: true,
    matchOnDetail: true,
  });
  const wanted = picked.flatMap(({ row }) => row ?? []);
  const unwanted = rows.filter((row) => !wanted.includes(row));
  if (!picked.includes(ADD_PATTERN)) return { wanted, unwanted };
  const withPattern = (text: string) => ({ wanted, unwanted, pattern: text.trim() });
  const pattern = await ui.input({
    title,
    prompt:
      'Enter a path or a pattern to exclude, as in .gitignore, or nothing. A pattern such as *.log also applies inside volumes.',
    placeHolder: '*.log',
    validateInput: (text) => problemOf(withPattern(text)),
  });
  return withPattern(pattern);
}

function toPick(row: Row): FolderPick {
  const { path, isFile, size, isProposed, stateText, users, nodes } = row;
  return {
    icon: isFile ? 'file' : 'folder',
    // A narrow list cuts off the end, where paths differ.
    label: posix.basename(path),
    description: path,
    detail: [size, stateText, `used by ${users} on ${nodes}`].filter(Boolean).join(' · '),
    picked: isProposed,
    row,
  };
}
