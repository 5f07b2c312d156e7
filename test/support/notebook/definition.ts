import { z } from 'zod';
import type { SystemDefinition } from '../../../src/core/ports';
import { lazy } from '../../../src/systems/shared/lazy';

/** A minimal example system, laid out as in src/systems. Its cluster is a text file with one note per line. */
export const notebook: SystemDefinition = {
  id: 'notebook',
  title: 'A notebook',
  icon: 'notebook',
  schema: z.object({ path: z.string().min(1).describe('File with the notes, one a line.') }),
  secretFields: [],
  pathFields: ['path'],
  capabilities: {
    modes: [{ id: 'copy', title: 'Copy', description: 'All notes as they are.' }],
    // An example of an optional feature.
    contents: {
      groups: [{ id: 'notes', title: 'Notes' }],
      scopes: [],
      list: lazy(async () => (await import('./adapter')).listNotes),
    },
  },
  format: {
    id: 'notebook',
    ending: '.notes',
    packing: 'text',
    identify: (head) =>
      head.toString('utf8', 0, 10) === 'Notebook: '
        ? { id: 'notebook', title: 'Notebook backup' }
        : undefined,
    load: async () => (await import('./format')).notebookFormat,
  },
  secretBinding: (connection) => (connection as { path: string }).path,
  warnings: () => [],
  load: async () => (await import('./adapter')).createNotebookAdapter,
};
