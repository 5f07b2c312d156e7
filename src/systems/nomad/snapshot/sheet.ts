import { notUnderstoodNotice } from '../../../core/contents/errors';
import type { Description, ReadBackup, SnapshotReport } from '../../../core/ports';
import { needTitle } from '../../../core/model/restoreNeeds';
import { unpackedFact } from '../../../core/model/backupFacts';
import { truncatedListText } from '../../../text/figures';
import {
  identityFacts,
  recordTypesTable,
  serversTable,
  verdictNotice,
} from '../../shared/raft/sheet';
import { figure, listNotice } from '../../shared/sheetParts';
import { keyRemarks, nomadFactsOf, type NomadFacts } from './facts';
import { firstVersionOf } from './recordTypes';

/** The page of a snapshot, and the output of `show --contents`. */
export function describeSnapshot(read: ReadBackup): Description {
  const { report, manifest, error } = read;
  const { counts, identity, notUnderstood } = report;
  const facts = nomadFactsOf(report);
  // The keys come late, so a part of a snapshot seems to lack them.
  const isComplete = error === undefined && notUnderstood === undefined;
  return {
    browsable: isComplete,
    exposes: `${isComplete ? exposedVariables(report, facts) : 'its variables, '}the ACL tokens and the environments of its jobs.`,
    sheet: {
      title: manifest ? `Nomad snapshot of ${manifest.cluster}` : 'Nomad snapshot',
      verdict: verdictNotice(read),
      notices: [
        notUnderstoodNotice(notUnderstood),
        listNotice(
          'warning',
          'Notes on this snapshot',
          isComplete ? notesOf(facts, manifest ? [] : report.needs) : [],
        ),
      ],
      figures: [
        figure(counts['Job'], 'job'),
        figure(counts['Variables'], 'variable'),
        figure(counts['Namespace'], 'namespace'),
        figure(counts['Node'], 'node'),
        figure(counts['Alloc'], 'allocation'),
        figure(counts['ACLToken'], 'ACL token'),
      ],
      facts: [
        ...identityFacts(report),
        ['Cluster ID', facts.clusterId, { as: 'code' }],
        unpackedFact(identity.size),
      ],
      tables: [
        ...(notUnderstood === undefined ? [recordTypesTable(report)] : []),
        serversTable(report),
      ],
    },
  };
}

function exposedVariables({ counts }: SnapshotReport, facts: NomadFacts): string {
  const unreadable =
    facts.variablesWithMissingKey + facts.variablesWithRedactedKey + facts.variablesWithExternalKey;
  if (unreadable === (counts['Variables'] ?? 0)) return '';
  return unreadable === 0 ? 'every variable, ' : 'some variables, ';
}

/** @param needs only of a file, because the page of a backup shows those of its manifest */
function notesOf(facts: NomadFacts, needs: SnapshotReport['needs'] = []) {
  const remarks = keyRemarks(facts);
  const further = needs
    .filter((need) => !remarks.some(({ code }) => code === need.code))
    .map((need) => ({ ...need, title: needTitle(need) }));
  const notes = [...remarks, ...further].map(({ title, detail }) => ({ title, lines: [detail] }));
  const unknown = facts.recordTypes.filter((name) => firstVersionOf(name) === undefined);
  if (unknown.length > 0) {
    notes.push({
      title: `The snapshot has records of Nomad Enterprise or a newer Nomad: ${truncatedListText(unknown)}`,
      lines: ['They are restored with the snapshot, but are not shown, searched or compared.'],
    });
  }
  return notes;
}
