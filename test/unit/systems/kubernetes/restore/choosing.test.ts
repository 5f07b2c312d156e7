import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { parseSelector } from '../../../../../src/core/model/model';
import { revertOf } from '../../../../../src/core/operations/restore/revert';
import type { PlannedChange, RestorePlan } from '../../../../../src/core/model/plan';

import { safetyScopeOf } from '../../../../../src/systems/kubernetes/backup/safety';
import {
  assertValidChoices,
  newNamespaces,
} from '../../../../../src/systems/kubernetes/restore/choices';
import { readChosen } from '../../../../../src/systems/kubernetes/restore/chosenObjects';
import { kubernetesArchive, objectOf } from '../../../../support/kubernetes/archives';
import { shopObjects } from '../../../../support/kubernetes/shopObjects';
import { archiveSource } from '../../../../../src/systems/kubernetes/restore/sources';

function change(name: string, fields: Partial<PlannedChange> = {}): PlannedChange {
  const id = `namespace/shop/configmaps/${name}`;
  return { id, path: id, kind: 'ConfigMap', name, action: 'create', chosen: true, ...fields };
}

describe('The choices of a Kubernetes restore', () => {
  async function chosen(only?: string[], except?: string[]) {
    const bytes = await kubernetesArchive([
      ...shopObjects('shop'),
      objectOf('ConfigMap', 'shop/other'),
      objectOf('Namespace', 'shop2'),
    ]);
    const selectors = only?.flatMap((text) => parseSelector(text) ?? []);
    const { objects } = await readChosen(archiveSource(Readable.from([bytes])), selectors, except);
    return objects.map(({ ref }) => ref.name).sort();
  }

  it('select and leave out folders, namespaces and releases', async () => {
    assert.deepEqual(await chosen(['namespace/shop/configmaps/']), ['other', 'settings', 'shop']);
    assert.deepEqual(await chosen(undefined, ['namespace/shop']), ['shop2']);
    assert.deepEqual(await chosen(['namespace/shop'], ['release/shop/store']), ['other', 'shop']);
    assert.deepEqual(await chosen(['namespace/shop/secrets'], ['cluster/namespaces/shop']), [
      'login',
    ]);
  });

  it('are refused if they could have no effect', () => {
    assert.throws(() => newNamespaces({ rename: { 'namespace/shop': 'My.Copy' } }), /not a valid/);
    assert.throws(() => newNamespaces({ rename: { [change('a').id]: 'b' } }), /can't be renamed/);
    assert.throws(() => assertValidChoices({ conflict: 'rename' }), /can't be renamed/);
    assert.throws(() => assertValidChoices({ answers: { volumes: 'New' } }), /not an answer/);
  });

  it('give a short safety scope for 5,000 objects', () => {
    const many = Array.from({ length: 5000 }, (_, at) => change(`c${at}`));
    const created = many.map(({ name }) => `namespace/${name}/configmaps/a`);
    assert.equal(safetyScopeOf({ created, overwritten: [] }).only?.length, 1);
  });

  it('are reverted where they were written, and never to an unfinished object', () => {
    const path = 'namespace/copy/configmaps/a';
    const plan = {
      changes: [
        change('a', { path, revertedBy: 'undo' }),
        change('finished', { action: 'update', revertedBy: 'nothing' }),
      ],
      safetyScope: safetyScopeOf({ created: [path], overwritten: [] }),
    } as RestorePlan;
    const undo = { kinds: [], undoer: () => assert.fail() };
    assert.deepEqual(revertOf(plan, { safetyBackup: 'S' }, { undo }), {
      by: 'undo',
      safetyBackup: 'S',
      stays: [],
      paths: [path],
    });
  });
});
