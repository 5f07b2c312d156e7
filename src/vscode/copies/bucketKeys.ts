import { type AccessKeys, bucketIdOf } from '../../core/copies/bucketKeys';
import { locationText } from '../../core/copies/copyAddress';
import { storageAddressesOf } from '../../core/recovery/repositorySteps';
import { commands } from '../../ids';
import type { CallOptions } from '../../servers/workers/caller';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { editorErrors } from '../editorErrors';
import type { Machine } from '../machines/machine';
import type { Services } from '../services';
import { bucketsOf } from '../store/copyLocations';
import { setupUiFor } from '../ui/machineUi';
import { notify } from '../ui/messages/notify';
import { withProgress } from '../ui/progress';
import { KEY_INPUTS } from './locationSteps';

/** Tests a location. Entered keys are stored only if they work, so that a typo replaces no keys of the same bucket. */
export async function testWithKeys<T>(
  services: Services,
  machine: Machine,
  address: string,
  keys: AccessKeys | undefined,
  test: (options: CallOptions) => Promise<T>,
): Promise<T> {
  const id = bucketIdOf(address);
  const entered = id !== undefined && keys && { own: true, bucketKeys: { [id]: keys } };
  const result = await withProgress(`Testing ${locationText(address)}`, ({ signal }) =>
    test({ signal, ...entered }),
  );
  if (!entered) return result;
  if (machine.server !== undefined) await assertKeysOpenOthers(services, machine, id, keys);
  await machine.secrets.storeBucketKeys(id, keys);
  return result;
}

/** *Enter Keys of a Bucket…*: tests and stores the keys of a configured bucket. */
export async function enterBucketKeys(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { machines, store, ui } = services;
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster',
    (one) => bucketsOf(one).length > 0,
  );
  const items = bucketsOf(entry).map((at) => ({ label: locationText(at), at }));
  const picked = await ui.pick(items, { placeHolder: 'Select a bucket' });
  const { label, at } = picked;
  const ask = async (input: (typeof KEY_INPUTS)[keyof typeof KEY_INPUTS]) =>
    (await setupUiFor(ui, entry).input({ title: `Keys of ${label}`, ...input })).trim();
  const accessKeyId = await ask(KEY_INPUTS.keyId);
  const secretAccessKey = accessKeyId && (await ask(KEY_INPUTS.secretKey));
  if (!accessKeyId || !secretAccessKey) return;
  const { name: cluster, backupFolder } = entry.config;
  await testWithKeys(
    services,
    machines.of(entry),
    at,
    { accessKeyId, secretAccessKey },
    (options) => machines.of(entry).call('testLocation', { backupFolder, cluster, at }, options),
  );
  notify(ui.info, `Stored the keys of ${label}.`, [
    'Copy Backups Now',
    commands.copyBackups,
    { entry },
  ]);
  await store.refreshCopies(entry);
}

/** A server has one pair of keys, so new ones would replace those of its other buckets. @throws `editor.secretsDiffer` */
async function assertKeysOpenOthers(
  { store }: Services,
  machine: Machine,
  tested: string,
  keys: AccessKeys,
): Promise<void> {
  for (const { config } of store.entriesOn(machine)) {
    for (const at of storageAddressesOf(config)) {
      const id = bucketIdOf(at);
      if (id === undefined || id === tested) continue;
      const request = { backupFolder: config.backupFolder, cluster: config.name, at };
      await machine
        .call('listLocation', request, { own: true, bucketKeys: { [id]: keys } })
        .catch((cause: unknown) => {
          throw editorErrors.secretsDiffer({
            message: `A server stores one pair of keys, and ${locationText(at)} could not be read with these.`,
            next: 'Use keys for both buckets, or a profile in ~/.aws/credentials on the server.',
            cause,
          });
        });
    }
  }
}
