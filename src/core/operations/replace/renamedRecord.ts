import { renamedId, type NodeNaming } from '../../model/nodeRenames';
import type { RestoreRecord } from '../../model/restoreRecord';

/** Gives the places and users of a record the new names of their nodes. The ways out keep those of their backups. */
export function renamedRecord(record: RestoreRecord, naming: NodeNaming): RestoreRecord {
  const rename = (id: string) => renamedId(id, naming);
  const { users, marks, completed, progress } = record;
  return {
    ...record,
    users: users.map((user) => ({ ...user, id: rename(user.id), places: user.places.map(rename) })),
    marks: marks.map((mark) => ({
      ...mark,
      id: rename(mark.id),
      ...(mark.group !== undefined && { group: rename(mark.group) }),
      ...(mark.storedIn && { storedIn: mark.storedIn.map(rename) }),
    })),
    completed: completed.map(({ id, change }) => ({ id: rename(id), change })),
    ...(progress && {
      progress: {
        written: progress.written.map(rename),
        notStarted: progress.notStarted.map(rename),
      },
    }),
  };
}
