import { throwIfCancelled } from '../../../core/errors';
import type { PlanLine } from '../../../core/plan';
import { applicableLines, blocker, blockerOf, warning } from '../../../core/planLines';
import type { WholeRestorePlan, WholeRestoreRequest } from '../../../core/ports';
import { applicableEntries } from '../../../core/sheet';
import { Message } from '../database/protobuf';
import type { EtcdCluster } from '../api/cluster';
import { etcdConnectionSchema } from '../api/fields';
import { etcdErrors } from '../errors';
import { BAD_FREELIST, NO_HASH } from '../snapshot/checker';
import { etcdFactsOf } from '../snapshot/facts';
import type { EtcdFacts } from '../snapshot/facts';
import { restoreSteps } from './steps';

const FILE = 'snapshot.db';

export const manualRestoreError = () =>
  etcdErrors.manualRestore({ message: 'etcd has no call for a complete restore.' });

export async function planSteps(
  cluster: EtcdCluster,
  { content, manifest }: WholeRestoreRequest,
  signal: AbortSignal,
): Promise<WholeRestorePlan> {
  const noSafetyBackup = 'The steps keep the previous data on each member.';
  // The core reports the damage.
  if (content.identity.index === undefined) return { items: [], noSafetyBackup };
  const facts = etcdFactsOf(content);
  if (facts.hasBadFreelist) {
    const detail = `${BAD_FREELIST.text} ${BAD_FREELIST.next}`;
    return {
      items: [blocker('etcd.badFreelist', "etcd can't restore this file", detail)],
      noSafetyBackup,
    };
  }
  const live = await readTarget(cluster, signal);
  const entry = etcdConnectionSchema.parse(cluster.connected.connection);
  const steps = restoreSteps({ ...facts, ...live }, FILE, entry, live !== undefined);
  const prepare = applicableEntries([
    `Save a copy of ${manifest?.file ?? 'the file'} as ${FILE}.`,
    manifest?.encryption.kind !== 'none' && 'If it is encrypted, decrypt it with gpg first.',
    facts.isZipped && 'Unpack it first, with unzip or gunzip.',
    ...steps.flatMap(({ needs = [] }) => needs),
  ]);
  const lines = steps.map(({ title, note, commands }): PlanLine =>
    warning('etcd.step', title, note, { commands: commands.split('\n') }),
  );
  return {
    items: [
      blockerOf(manualRestoreError()),
      ...warningsOf(facts, live?.version),
      warning('etcd.needs', 'What you need', prepare.join(' ')),
      ...lines,
    ],
    noSafetyBackup,
  };
}

/** Returns undefined if the cluster is down, which is usual before a restore. */
async function readTarget(cluster: EtcdCluster, signal: AbortSignal) {
  try {
    const { client, version } = await cluster.connect(signal, { needsLeader: false });
    const members = (await client.call('Cluster/MemberList', {}, signal))
      .list(2)
      .map((bytes) => new Message(bytes))
      // Without learners, and members that have never started.
      .filter((member) => member.number(5) === 0 && member.text(2) !== '')
      .flatMap((member) => member.list(3).map((url) => `${member.text(2)}=${String(url)}`));
    return { version, members: members.sort() };
  } catch {
    throwIfCancelled(signal);
    return undefined;
  }
}

function warningsOf(
  { hasHash, authRevision, version = '' }: EtcdFacts,
  liveVersion = '',
): PlanLine[] {
  const minorOf = (text: string) => Number(text.split('.')[1]);
  return applicableLines(
    !hasHash && warning('etcd.noHash', 'The steps skip the check of the hash', NO_HASH.text),
    minorOf(version) > minorOf(liveVersion) &&
      warning(
        'etcd.olderVersion',
        `The snapshot is from etcd ${version}, but the cluster runs ${liveVersion}`,
        'An older etcd may not start with it. Upgrade the members first.',
      ),
    warning(
      'etcd.notCompared',
      'Users, roles and leases are also replaced',
      `Only keys are compared. Authentication will be ${authRevision === undefined ? 'off' : 'on'}, as in the snapshot. Any keys of the v2 API are lost.`,
    ),
  );
}
