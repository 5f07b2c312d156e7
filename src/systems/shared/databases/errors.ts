import { errorTable } from '../../../core/errors';

export const databaseErrors = errorTable('database', {
  /** A dump lacks its end. */
  dumpCut: { category: 'refused', next: 'Use another backup, or make a new one.' },
  /** The database has refused a statement of a dump. */
  loadFailed: { category: 'refused', next: 'Fix the cause in the message, or use another backup.' },
  /** Another program of the database has failed in a temporary container. */
  failed: {
    category: 'refused',
    next: 'Fix the cause in the message, and try again.',
  },
  /** A newer version of Cluster Backup has made the dump. */
  unknownType: { category: 'refused', next: 'Update Cluster Backup.' },
});
