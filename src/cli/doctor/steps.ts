import type { ClusterConfig } from '../../core/config/parse';
import { PERMISSIONS } from '../../core/config/permissions';
import { commandArguments, type FixAction } from '../../core/fixAction';
import type { UnfinishedRestore } from '../../core/model/restoreRecord';
import { needsWayOut } from '../../core/model/needsWayOut';
import { applicableEntries } from '../../core/model/sheet';
import type { Recovery } from '../../core/ports';

/** The actions that `repair` can run. The others need a person. */
const STEP_TITLES = {
  acceptAsNormal: 'Accept this as normal for this data',
  acceptLoss: 'Accept the loss',
  acknowledge: 'Accept this as intended',
  allowPause: 'Allow a short pause',
  allowRelay: PERMISSIONS.relay.title,
  allowSecretValues: PERMISSIONS.secretValues.title,
  backUp: 'Make a backup',
  backUpOnPlatform: 'Make a backup on the platform',
  chooseFolders: 'Decide on the mounted folders',
  cleanUp: 'Clean up, and start what was stopped',
  copy: 'Copy the backups',
  correct: 'Make a backup',
  dumpDatabases: 'Turn database backups on',
  finish: 'Finish the restore',
  goBack: 'Go back to the state before it',
  keep: 'Keep what is half restored as it is, and start its programs',
  notify: 'Send the notifications',
  recover: 'Recover the cluster',
  refill: 'Download lost backups from their copies',
  rehearse: 'Rehearse a restore',
  replace: 'Replace what is damaged from its copy',
  restore: 'Restore the cluster',
  verify: 'Verify the backup',
};

export type StepAction = FixAction<keyof typeof STEP_TITLES>;

/** A command that `repair` offers. It has its own plan and confirmation. */
export interface Step {
  title: string;
  cluster: string;
  action: StepAction;
  /** The arguments of `cluster-backup`. */
  args: string[];
}

export function stepFor(cluster: string, action: StepAction): Step {
  const args = commandArguments(action, cluster);
  const title = 'only' in action ? 'Restore the lost contents' : STEP_TITLES[action.type];
  return { title, cluster, action, args };
}

export function backUpStep({ name, policy }: ClusterConfig): Step {
  return stepFor(name, { type: 'backUp', mode: policy?.mode });
}

/** Returns the steps for the fixes of a reason. A backup is made as the policy does. */
export function stepsFor(config: ClusterConfig, fixes: readonly FixAction[]): Step[] {
  const isBackup = ({ type }: FixAction) => type === 'backUp' || type === 'correct';
  return fixes
    .filter((fix): fix is StepAction => fix.type in STEP_TITLES)
    .map((fix) => (isBackup(fix) ? backUpStep(config) : stepFor(config.name, fix)));
}

export function wayOutSteps(cluster: string, all: readonly UnfinishedRestore[]): Step[] {
  const keep = stepFor(cluster, { type: 'keep' });
  const cleanUp = stepFor(cluster, { type: 'cleanUp' });
  if (!needsWayOut(all)) return [all.some(({ mayBeRunning }) => mayBeRunning) ? keep : cleanUp];
  return applicableEntries([
    all.some(({ finish }) => finish.length > 0) && stepFor(cluster, { type: 'finish' }),
    all.some(({ back }) => back.length > 0) && stepFor(cluster, { type: 'goBack' }),
    keep,
  ]);
}

export function recoverySteps(cluster: string, { steps }: Recovery): Step[] {
  return steps
    .filter(({ state, automatic }) => automatic && (state === 'next' || state === 'optional'))
    .map(({ id, title }) => ({ ...stepFor(cluster, { type: 'recover', step: id }), title }));
}
