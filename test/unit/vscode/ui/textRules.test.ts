import assert from 'node:assert/strict';
import { dialogBreach, notificationBreach } from '../../../support/editor/textRules';

describe('The rules that tests apply to the texts of the editor', () => {
  it('accept one sentence, and four lines', () => {
    assert.equal(notificationBreach('Backed up "v2. Final" to a.example (1.2 kB).'), undefined);
    assert.equal(dialogBreach('Delete?\nA.\n\nB.\nC.'), undefined);
  });

  it('refuse a second sentence, a code and a fifth line', () => {
    assert.match(notificationBreach('It failed. Try again.') ?? '', /more than one sentence/);
    assert.match(notificationBreach('It failed [vault.busy]') ?? '', /shows a code/);
    assert.match(notificationBreach('vault.busy: no', 'vault.busy') ?? '', /shows a code/);
    assert.match(dialogBreach(`Delete?\n${'word '.repeat(60)}`) ?? '', /has \d lines/);
  });
});
