import { throwIfCancelled } from '../../../core/errors';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, warning, unlistedCode } from '../../../core/model/planLines';
import type { WholeRestorePlan, WholeRestoreRequest } from '../../../core/ports';
import { applicableEntries } from '../../../core/model/sheet';
import { compareMinorVersions } from '../../../core/util/versions';
import { type EtcdCluster, listMembers } from '../api/cluster';
import { etcdConnectionSchema } from '../api/fields';
import { etcdErrors } from '../errors';
import { BAD_FREELIST, NO_HASH } from '../snapshot/checker';
import { type EtcdFacts, etcdFactsOf } from '../snapshot/facts';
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
  const version = live?.version ?? manifest?.system.version ?? facts.version;
  const { steps, check } = restoreSteps(
    { ...facts, ...live, version },
    FILE,
    entry,
    live !== undefined,
  );
  const prepare = applicableEntries([
    `Save a copy of ${manifest?.file ?? 'the file'} as ${FILE}.`,
    manifest?.encryption.kind !== 'none' && 'If it is encrypted, decrypt it with gpg first.',
    facts.isZipped && 'Unpack it first, with unzip or gunzip.',
    ...steps
      .flatMap(({ needs = [] }) => needs)
      .map((need) => (typeof need === 'string' ? need : need.text)),
  ]);
  const lines = steps.map(({ title, note, commands }): PlanLine =>
    warning('etcd.step', title, note, { commands: commands.split('\n') }),
  );
  const { code, message, next } = manualRestoreError();
  return {
    items: [
      warning(unlistedCode(code), message.replace(/\.$/, ''), next, { manual: true }),
      ...warningsOf(facts, live?.version),
      warning('etcd.needs', 'What you need', prepare.join(' ')),
      ...lines,
      ...applicableLines(
        check &&
          warning('etcd.checkWrite', check.title, check.note, {
            checkCommands: check.commands.split('\n'),
          }),
      ),
    ],
    noSafetyBackup,
  };
}

/** Returns undefined if the cluster is down, which is usual before a restore. */
async function readTarget(cluster: EtcdCluster, signal: AbortSignal) {
  try {
    const { client, version } = await cluster.connect(signal, { needsLeader: false });
    const listed = await listMembers(client, signal);
    const members = listed
      .filter(({ name, isLearner }) => !isLearner && name !== '')
      .flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`));
    const learners = listed.flatMap(({ name, peerUrls, isLearner }) =>
      isLearner ? name || peerUrls : [],
    );
    return { version, members: members.sort(), learners: learners.sort() };
  } catch {
    throwIfCancelled(signal);
    return undefined;
  }
}

function warningsOf(
  { hasHash, hasAlarms, authRevision, version = '' }: EtcdFacts,
  liveVersion = '',
): PlanLine[] {
  return applicableLines(
    !hasHash && warning('etcd.noHash', 'The steps skip the check of the hash', NO_HASH.text),
    hasAlarms &&
      warning(
        'etcd.alarm',
        'The snapshot contains an alarm',
        'etcd refuses writes until the last step disarms the alarm. If the alarm was CORRUPT, the data may be damaged: use an earlier backup if you can.',
      ),
    liveVersion !== '' &&
      compareMinorVersions(version, liveVersion) > 0 &&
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
