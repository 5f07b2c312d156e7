import assert from 'node:assert/strict';
import type { ShownPlan } from '../../../../src/runtime/messages/planMessages';
import {
  forgetPlan,
  type PlanStorage,
  readSavedPlan,
  savePlan,
  saveRestore,
} from '../../../../src/vscode/restore/savedPlans';

function mockStorage() {
  const state = new Map<string, unknown>();
  const secrets = new Map<string, string>();
  const storage = {
    workspaceState: {
      get: (key: string) => state.get(key),
      update: (key: string, value: unknown) => Promise.resolve(void state.set(key, value)),
    },
    secrets: {
      get: (key: string) => Promise.resolve(secrets.get(key)),
      store: (key: string, value: string) => Promise.resolve(void secrets.set(key, value)),
    },
  } as PlanStorage;
  return { storage, secrets, text: () => JSON.stringify([...state.values()]) };
}

const conflict = { now: { size: 6, text: 'hunter2', facts: {} } };
const changes = [{ id: 'kv/merger', action: 'update', chosen: true, conflict }];
const shown = { plan: { changes, listings: { a: ['file key'] } } } as unknown as ShownPlan;
const saved = (isEncrypted: boolean) => ({ origin: { from: 'a', to: 'b', isEncrypted }, shown });

describe('A plan that is saved for a reload', () => {
  it('has the names of its objects, but no values and no keys', async () => {
    const { storage, text } = mockStorage();
    await savePlan(storage, 'prod', saved(false));
    assert.match(text(), /kv\/merger/);
    assert.doesNotMatch(text(), /hunter2|file key/);
  });

  it('hides the names if its backup is encrypted, and is gone with the secrets', async () => {
    const { storage, secrets, text } = mockStorage();
    await savePlan(storage, 'prod', saved(true));
    assert.doesNotMatch(text(), /merger/);
    assert.match(JSON.stringify(await readSavedPlan(storage, 'prod')), /kv\/merger/);
    secrets.clear();
    assert.equal(await readSavedPlan(storage, 'prod'), undefined);
  });

  it('is only an ID once its restore has started, which needs no secrets', async () => {
    const { storage, secrets } = mockStorage();
    void savePlan(storage, 'prod', saved(true));
    await saveRestore(storage, 'prod', { restoreId: 'ID' });
    secrets.clear();
    assert.deepEqual(await readSavedPlan(storage, 'prod'), { restoreId: 'ID' });
  });

  it('stays forgotten if its page is closed while it is being encrypted', async () => {
    const { storage } = mockStorage();
    void savePlan(storage, 'prod', saved(true));
    await forgetPlan(storage, 'prod');
    assert.equal(await readSavedPlan(storage, 'prod'), undefined);
  });
});
