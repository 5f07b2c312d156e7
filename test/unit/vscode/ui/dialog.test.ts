import assert from 'node:assert/strict';
import { dialogLines, fitDialog } from '../../../../src/vscode/ui/messages/dialog';

describe('A dialog', () => {
  it('shows up to four lines, and keeps the rest for Details', () => {
    assert.deepEqual(fitDialog('Delete?', ['A.', false, 'B.', 'C.'], ['D.', undefined, 'E.']), {
      message: 'Delete?',
      detail: 'A.\nB.\nC.',
      more: 'D.\n\nE.',
    });
    assert.equal(fitDialog('Delete?', ['A.']).more, undefined);
  });

  it('wraps between words, as the screen does', () => {
    const detailLines = (detail: string) => dialogLines('Encrypt?', detail) - 1;
    assert.equal(detailLines('Each old file is deleted when its new file is complete.'), 1);
    assert.equal(detailLines('Without the current passphrase, nobody can open the backups.'), 2);
    assert.equal(detailLines(`${'x'.repeat(30)} `.repeat(3)), 3);
    assert.equal(detailLines('x'.repeat(120)), 3);
    assert.equal(dialogLines('Each old file is deleted when its new file is complete.'), 2);
  });

  it('requires Details if what must be read does not fit', () => {
    const long = 'x'.repeat(200);
    const { message, detail = '', unabridged } = fitDialog('Allow?', ['A.', long, 'B.']);
    assert.match(detail, /^A\.\nSelect Details/);
    assert.ok(dialogLines(message, detail) <= 4);
    assert.equal(unabridged, `A.\n${long}\nB.`);
  });
});
