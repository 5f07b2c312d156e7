import { errorTable, hasCode, messageOf } from '../core/errors';
import { advise, terminalCommand } from '../core/advice';

/** A database could not be read, loaded, rehearsed or opened. */
export const databaseErrors = errorTable('database', {
  /** A dump lacks its end. */
  dumpCut: { category: 'refused', next: 'Use another backup, or make a new one.' },
  /** The database has refused a statement of a dump. */
  loadFailed: { category: 'refused', next: 'Fix the cause in the message, or use another backup.' },
  /** Another program of the database has failed. */
  failed: {
    category: 'refused',
    next: 'Fix the cause in the message, and try again.',
  },
  /** A load into a running server may have taken effect, as a whole or in part. */
  outcomeUnknown: {
    category: 'failed',
    next: 'When the server works again, run the same restore again, or go back to its safety backup.',
  },
  /** In a rehearsal, a database did not start, is damaged, lacks rows, or has failed the configured query. */
  notRestorable: {
    category: 'refused',
    next: 'Check the real database, make a new backup, and rehearse again.',
  },
  /** A temporary database lacks disk space or memory. The backup may be intact. */
  noSpace: {
    category: 'failed',
    next: 'Free disk space or memory on that machine. For Docker, you can name another engine in `policy.rehearse.host`.',
  },
  /** The backup has no such dump or database, or has several dumps. */
  notFound: {
    category: 'usage',
    next: advise`To see its databases, run ${terminalCommand('show', 'BACKUP', '--contents')}.`,
  },
  /** A newer version of Cluster Backup has made the dump. */
  unknownType: { category: 'refused', next: 'Update Cluster Backup.' },
});

/** For a step that may have changed data. A script that ends with its server can't say how far it has come. */
export function failAsUnknown(state: string): (cause: unknown) => never {
  return (cause) => {
    if (!hasCode(cause, 'database.failed')) throw cause;
    throw databaseErrors.outcomeUnknown({ message: `${state}: ${messageOf(cause)}`, cause });
  };
}
