import { FACT } from '../../core/model/backupFacts';
import type { Description, ReadBackup } from '../../core/ports';
import { counted } from '../../text/figures';
import { factCount } from '../shared/factCount';
import { damagedNotice, verifiedNotice } from '../shared/sheetParts';
import { SAVED_OBJECTS_KIND } from './snapshot/savedObjectsMark';

export function describeSavedObjects(read: ReadBackup): Description {
  const { report, manifest, error } = read;
  const { title } = SAVED_OBJECTS_KIND;
  const saved = factCount(report, 'savedObjects');
  const missing = factCount(report, 'missingObjects');
  return {
    sheet: {
      title: manifest ? `${title} of ${manifest.cluster}` : title,
      verdict: error
        ? damagedNotice(error, `${counted(saved, 'object')}.`)
        : verifiedNotice('It is intact, and has only the objects that a restore has changed.'),
      facts: [
        [FACT.created, report.identity.time, { as: 'time' }],
        ['Objects that the restore replaced', saved - missing],
        ['Objects that the restore created', missing],
      ],
    },
    browsable: true,
    exposes: 'the keys and the ACL tokens in it.',
    document: {},
  };
}
