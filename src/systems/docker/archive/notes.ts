import type { SwarmManifest } from './layout';

/** A note that a reader must recognize, to show it next to its object. */
export interface ObjectNote {
  kind: 'leftOut' | 'noComposeFile';
  /** The name of the object or the stack. */
  object: string;
  text: string;
}

export type Note = string | ObjectNote;

type StoredNotes = Pick<SwarmManifest, 'notes' | 'noteSubjects'>;
type ReadNote = Record<'text', string> & Partial<Record<'kind' | 'object', string>>;

/** Released versions read `notes` as strings, so the subjects are stored next to them. */
export function storeNotes(notes: readonly Note[]): StoredNotes {
  return {
    notes: notes.map((note) => (typeof note === 'string' ? note : note.text)),
    noteSubjects: notes.flatMap((note, index) =>
      typeof note === 'string' ? [] : { index, kind: note.kind, object: note.object },
    ),
  };
}

export function readNotes({ notes, noteSubjects }: StoredNotes = { notes: [] }): ReadNote[] {
  if (noteSubjects === undefined) return notes.map(readOldNote);
  const subjects = new Map(noteSubjects.map(({ index, ...subject }) => [index, subject]));
  return notes.map((text, index) => ({ text, ...subjects.get(index) }));
}

/** Older backups have only sentences. These patterns match what was stored, so they must not follow a rewording. */
function readOldNote(text: string): ReadNote {
  if (text.startsWith('Left out: ')) return { text, kind: 'leftOut' };
  const object = /^Stack (.+?) has no Compose file/.exec(text)?.[1];
  return object === undefined ? { text } : { text, kind: 'noComposeFile', object };
}
