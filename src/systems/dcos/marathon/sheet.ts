import type {
  Description,
  Inspector,
  ReadBackup,
  TextForm,
  TextsReader,
} from '../../../core/ports';
import type { Sheet } from '../../../core/sheet';
import { damagedNotice, tableOf, verifiedNotice } from '../../shared/sheetParts';
import { MarathonChecker } from './checker';
import { exportText, walkTree, objectText } from './tree';

export function createMarathonInspector(): Inspector {
  const checker = new MarathonChecker();
  const describe = ({ error }: ReadBackup): Description => {
    const exported = error ? undefined : checker.document;
    const objects = exported ? [...walkTree(exported.groups)] : [];
    const items = objects.map(({ id, kind, object }) => ({ id, kind, name: object.id }));
    const rows = items.map(({ id, kind, name }) => ({
      cells: [kind.replace('marathon', ''), name, id],
    }));
    const sheet: Sheet = {
      title: 'Marathon export, to view and compare; not a backup',
      verdict: error ? damagedNotice(error, 'nothing.') : verifiedNotice('Its checksum matches.'),
      facts: [
        ['Created', exported?.takenAt, { as: 'time' }],
        ['From', exported?.address],
        ['DC/OS', exported?.dcosVersion],
        ['Marathon', exported?.marathonVersion],
      ],
      tables: [tableOf('object', ['Kind', 'Name', 'ID'], rows)],
    };
    const product = { id: 'marathon', title: 'Marathon export' };
    return { sheet, browsable: true, document: { product, created: exported?.takenAt, items } };
  };
  return Object.assign(checker, { describe });
}

/** Provides the texts of an export, only after all of it was verified. */
export class MarathonTexts extends MarathonChecker implements TextsReader {
  get created(): string | undefined {
    return this.document?.takenAt;
  }

  text(id: string | undefined, _as: TextForm): string | undefined {
    const { document } = this;
    if (document === undefined) return undefined;
    return id === undefined
      ? exportText(document.groups, document)
      : objectText(document.groups, id);
  }
}
