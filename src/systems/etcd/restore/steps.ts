import type { ManualStep } from '../../../core/ports';
import { applicableEntries } from '../../../core/model/sheet';
import { listText } from '../../../text/figures';
import type { EtcdEntry } from '../api/fields';
import { isOpenShift } from '../needs';
import type { EtcdFacts } from '../snapshot/facts';
import { memberCommands, NUMBER_COMMANDS, writeCheckCommands } from './commands';
import { distributionSteps } from './distributions';

/** --bump-revision came with 3.4.27 and 3.5.10. */
const WITHOUT_BUMP = /^3\.([0-3]\b|4\.(1?\d|2[0-6])\b|5\.\d\b)/;
const UNKNOWN_MEMBERS = ['NAME=https://HOST:2380'];
/** The kubelet runs the control plane of kubeadm from these files, and would restart a stopped container. */
const STATIC_PODS = '/etc/kubernetes/manifests';

const STOP_STATIC_PODS: ManualStep = {
  title: 'On each control plane node, as root: stop the control plane',
  commands: `mkdir -p ${STATIC_PODS}.stopped &&\nmv ${STATIC_PODS}/* ${STATIC_PODS}.stopped`,
  note: 'Wait until "crictl ps" lists neither etcd nor kube-apiserver. If etcd runs on other machines, stop it there.',
};

interface RestoreSteps {
  /** Run while etcd is stopped. */
  steps: ManualStep[];
  /** Run when etcd has started again. */
  check?: ManualStep;
}

/**
 * Returns the steps of a complete restore, for the plan and the recovery sheet.
 *
 * @param file the decrypted snapshot
 * @param isLive true if the members are those that the cluster has now
 */
export function restoreSteps(
  facts: EtcdFacts,
  file: string,
  entry: EtcdEntry,
  isLive = false,
): RestoreSteps {
  if (isOpenShift(facts)) return { steps: [openShiftStep(file)] };
  const ownSteps = distributionSteps(facts, file);
  if (ownSteps) return { steps: ownSteps };
  const { version = '', hasHash, learners } = facts;
  const isKubeadm = facts.distribution === 'kubeadm';
  const isKubernetes = facts.kubernetesPrefixes.length > 0;
  const tool = /^3\.[0-4]\b/.test(version) ? 'etcdctl' : 'etcdutl';
  const members = facts.members.length > 0 ? facts.members : UNKNOWN_MEMBERS;
  const names = [...new Set(members.map((member) => member.replace(/=.*/s, '')))];
  const canRaiseRevision = !WITHOUT_BUMP.test(version);
  // The sheet prints a note below its commands, so each note prepares the next step.
  const before = applicableEntries([
    isKubernetes &&
      !isKubeadm &&
      "For k3s, RKE2 and Talos, give the file to the distribution's own restore instead.",
    `Copy ${file} to each member. In a shell of root there, set \`number\` to the same value${names.length > 1 ? `, and \`member\` to its own name (${listText(names)})` : ''}.`,
    `The next step replaces the data in ${entry.dataDir}, and keeps the previous data there.`,
    `If etcd has another --data-dir, or ${entry.walDir === undefined ? 'a' : 'another'} --wal-dir, set \`dataDir\` and \`walDir\`, and print the steps again.`,
    members === UNKNOWN_MEMBERS
      ? 'Fill in the name and the peer address of each member.'
      : isLive
        ? 'The names and addresses are those that the cluster has now.'
        : 'The names and addresses are those in the backup. For another cluster, or if they have changed, replace them.',
    !canRaiseRevision
      ? `The revision goes back, because etcd ${version} can't raise it. Stop all clients too, or their watches miss changes without an error.`
      : 'If the tool is older than 3.4.27 or 3.5.10, leave `bump=` empty on all members.',
  ]);
  const start = isKubeadm
    ? `When all members are restored, run "mv ${STATIC_PODS}.stopped/* ${STATIC_PODS}" on each.`
    : 'When all members are restored, start etcd on each.';
  const between = `${start} With authentication, export ETCDCTL_USER=root:PASSWORD. The next step needs addresses and certificates of the restored cluster. It disarms alarms, and frees space if etcd needs it.`;
  const after = applicableEntries([
    isKubeadm && 'Then restart the kubelet on each node.',
    isKubernetes &&
      !isKubeadm &&
      'Then start the API servers, and restart the controller managers, schedulers and kubelets.',
    !isKubernetes && 'Then restart all clients that watch or cache keys.',
    learners.length > 0 &&
      `Learners are left out: ${listText(learners)}. Move their data away, and add them again with "etcdctl member add --learner".`,
  ]);
  const needs = [
    `On each member: ${tool} in the version of etcd, and the member's settings and certificates.`,
  ];
  return {
    steps: [
      ...(isKubeadm ? [STOP_STATIC_PODS] : []),
      {
        title: isKubeadm
          ? 'Only once: choose a number for this restore'
          : `Stop ${isKubernetes ? 'all API servers, and then ' : ''}etcd on all members. Then, only once, choose a number for this restore`,
        commands: NUMBER_COMMANDS,
        note: before.join(' '),
        needs,
      },
      {
        title: 'On each member, as root: restore its data',
        commands: memberCommands({ tool, file, members, names, hasHash, canRaiseRevision }, entry),
        note: between,
      },
    ],
    check: {
      title: 'On one member, when all have started: check the restored cluster',
      commands: writeCheckCommands(entry),
      note: after.join(' '),
    },
  };
}

/** OpenShift's operators manage the members, so etcd's own tool does not bring the cluster back. */
function openShiftStep(file: string): ManualStep {
  return {
    title: "Restore with OpenShift's own procedure",
    commands: [
      'mkdir -m 700 restore',
      'cp static_kuberesources_*.tar.gz restore',
      `cp ${file} "restore/snapshot_$(date +%F_%H%M%S).db"`,
    ].join(' &&\n'),
    note: 'The commands put both files into the folder "restore". Copy it to a control plane host, and follow "Restoring to a previous cluster state" in the documentation of your release, which passes the folder to cluster-restore.sh. The cluster must run the same patch release as at the time of the backup.',
  };
}
