import { bucketIdOf } from '../../core/copies/bucketKeys';
import type { AccessKeys } from '../../core/copies/bucketKeys';
import { locationText } from '../../core/copies/copyAddress';
import { commands } from '../../ids';
import type { CallOptions } from '../../runtime/workers/caller';
import { chooseCluster } from '../commands/choose';
import type { ClusterArgument } from '../commands/choose';
import type { Services } from '../services';
import { bucketsOf } from '../store/copyLocations';
import { notify } from '../ui/messages/notify';
import { withProgress } from '../ui/progress';
import { KEY_INPUTS } from './locationSteps';

/** Tests a location. Entered keys are stored only if they work, so that a typo replaces no keys of the same bucket. */
export async function testWithKeys<T>(
  { secrets }: Services,
  address: string,
  keys: AccessKeys | undefined,
  test: (options: CallOptions) => Promise<T>,
): Promise<T> {
  const id = bucketIdOf(address);
  const entered = id !== undefined && keys && { own: true, bucketKeys: { [id]: keys } };
  const result = await withProgress(`Testing ${locationText(address)}`, ({ signal }) =>
    test({ signal, ...entered }),
  );
  if (entered) await secrets.buckets.store(id, keys);
  return result;
}

/** *Enter Keys of a Bucket…*: tests and stores the keys of a configured bucket. */
export async function enterBucketKeys(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { client, store, ui } = services;
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster',
    (one) => bucketsOf(one).length > 0,
  );
  if (entry === undefined) return;
  const items = bucketsOf(entry).map((at) => ({ label: locationText(at), at }));
  const picked = await ui.pick(items, { placeHolder: 'Select a bucket' });
  if (picked === undefined) return;
  const { label, at } = picked;
  const ask = async (input: (typeof KEY_INPUTS)[keyof typeof KEY_INPUTS]) =>
    (await ui.input({ title: `Keys of ${label}`, ...input }))?.trim();
  const accessKeyId = await ask(KEY_INPUTS.keyId);
  const secretAccessKey = accessKeyId && (await ask(KEY_INPUTS.secretKey));
  if (!accessKeyId || !secretAccessKey) return;
  const { name: cluster, backupFolder } = entry.config;
  await testWithKeys(services, at, { accessKeyId, secretAccessKey }, (options) =>
    client.call('testLocation', { backupFolder, cluster, at }, options),
  );
  notify(ui.info, `Stored the keys of ${label}.`, [
    'Copy Backups Now',
    commands.copyBackups,
    { entry },
  ]);
  await store.refreshCopies(entry);
}
