import assert from 'node:assert/strict';
import type { BackupFile, Manifest } from '../../../../src/core/model/model';
import { canRollBackTo } from '../../../../src/vscode/restore/rollBackChoices';
import { sampleBackup, sampleEntry } from '../../../support/editor/entries';

const isOffered = (fields: Partial<Manifest>, state?: BackupFile['state']) =>
  canRollBackTo(sampleEntry('swarm'), sampleBackup(fields, state), 'stack/shop');
const having = (id: string) => ({ inventory: { stored: { [id]: { files: 1, bytes: 0 } } } });
const only = (kind: string, name: string) => ({ scope: { only: [{ kind, name }] } });

describe('The backups to roll a stack back to', () => {
  it('are those that list the stack', () => {
    assert.equal(isOffered(having('stack/shop')), true);
    assert.equal(isOffered(having('stack/blog')), false);
  });

  it('include a backup of that stack, but none of its data or of one of its services', () => {
    assert.equal(isOffered(only('stack', 'shop')), true);
    assert.equal(isOffered(only('stack', 'blog')), false);
    assert.equal(isOffered(only('service', 'shop_web')), false);
    assert.equal(isOffered({ scope: { parts: ['volumes'] } }), false);
  });

  it('include a whole backup that lists nothing, such as an import', () => {
    assert.equal(isOffered({ origin: { kind: 'adopted' } }), true);
  });

  it('include no safety backup, and none that is damaged or missing', () => {
    const verification = { at: '2026-05-03T11:00:00Z', by: '', result: 'damaged' } as const;
    assert.equal(isOffered({ ...only('stack', 'shop'), origin: { kind: 'safety' } }), false);
    assert.equal(isOffered({ ...having('stack/shop'), verification }), false);
    assert.equal(isOffered(having('stack/shop'), 'missing'), false);
  });
});
