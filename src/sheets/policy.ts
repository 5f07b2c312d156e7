import type { FileSetting, ShownPolicy } from '../runtime/messages/policyMessages';
import type { ClusterConfig } from '../core/config/parse';
import { addressOf, hookName } from '../core/config/hookName';
import type { Hook } from '../core/config/hooks';
import type { WrittenPolicy } from '../core/config/editPolicy';
import {
  applicableEntries,
  errorNotice,
  type Notice,
  type Sheet,
  type Table,
} from '../core/model/sheet';
import { formatIntervalText } from '../core/time/interval';
import { pageText } from '../text/escape';
import { counted } from '../text/figures';
import { SET_UP_SCHEDULES } from './setup';
import { retentionPolicyText } from './retention';

export const AGENT_ACTION = { id: 'agent', title: SET_UP_SCHEDULES, icon: 'server' };
export const TURN_ON_REHEARSALS = 'Turn On Rehearsals';

const UNSAVED = { tone: 'warning', icon: 'edit', title: 'Not saved yet' } as const;

/** Builds everything around the form fields of a cluster's policy. */
export function policyFormSheet(shown: ShownPolicy): Sheet {
  const { cluster, system, file = '', busy, fileSettings } = shown;
  return {
    title: cluster,
    subtitle: `${system} · ${pageText(file)}`,
    verdict: policyFormVerdict(shown),
    notices: [
      shown.draft !== undefined && {
        ...UNSAVED,
        text: 'The changes that you made before closing this page are still here.',
      },
      shown.rehearsalsOff !== undefined && {
        tone: 'warning',
        title: 'Rehearsals are off since the recovery',
        text: `The lost machine rehearsed a restore ${formatIntervalText(shown.rehearsalsOff).toLowerCase()}.`,
        actions: [{ id: 'rehearse', title: TURN_ON_REHEARSALS }],
      },
    ],
    actions: [
      { id: 'leave', title: 'All Settings', icon: 'arrow-left', disabled: isChanging(shown) },
      { id: 'open', on: 'policy', title: 'Open Configuration', icon: 'go-to-file' },
      { id: 'refresh', title: 'Refresh', icon: 'refresh', busy: busy !== undefined },
    ],
    tables: [fileSettings && fileSettingsTable(fileSettings)],
  };
}

/** Whether a change is being planned, confirmed or saved. The form then stays in sight, because that may fail. */
export const isChanging = ({ busy }: ShownPolicy) => busy !== undefined && busy !== 'reading';

/** Puts what the form has saved, and what it has not, above the values of a cluster's page. */
export function withPolicyNotices(values: Sheet, shown: ShownPolicy, hasDrafts: boolean): Sheet {
  const unsaved: Notice = {
    ...UNSAVED,
    text: 'Your changes to the policy are not in effect.',
    actions: [{ id: 'edit', title: 'Continue Editing' }],
  };
  const [verdict, ...notices] = applicableEntries([
    savedNotice(shown),
    values.verdict,
    hasDrafts && unsaved,
    ...applicableEntries(values.notices),
  ]);
  return { ...values, verdict, notices };
}

const CANCEL_ACTION = { id: 'cancel', title: 'Cancel', icon: 'circle-slash' };

const BUSY_TEXTS = {
  reading: ['Loading from the platform', 'Reading the settings and the existing backups.'],
  planning: ['Planning the change', 'Nothing is changed yet.'],
  asked: ['Waiting for your answer in the editor', 'Nothing has been changed.'],
  saving: ['Saving the change', 'You can also follow or cancel it in the notification.'],
} as const;

function policyFormVerdict(shown: ShownPolicy): Notice | undefined {
  const { platform, busy, problem, overtaken, settings } = shown;
  if (busy) {
    const [title, text] = BUSY_TEXTS[busy];
    if (busy === 'asked') return { tone: 'info', icon: 'question', title, text };
    // A file is read and saved so fast that a banner would only flicker.
    if (!platform?.settings) return undefined;
    return { tone: 'info', icon: 'sync', title, text, actions: [CANCEL_ACTION] };
  }
  if (overtaken) {
    return {
      tone: 'warning',
      title: `${settings ? 'The settings were' : 'The file was'} changed while you were editing`,
      text: 'Nothing was saved. Your input is still here: check it against the new settings, then review the change again.',
      code: problem?.code,
    };
  }
  return problem && errorNotice(problem);
}

function savedNotice(shown: ShownPolicy): Notice | undefined {
  const { saved, settings } = shown;
  if (saved === undefined) return undefined;
  const kind = settings?.kinds.find(({ id }) => id === saved);
  if (kind)
    return {
      tone: 'good',
      title: `Changed: ${kind.title}`,
      text: retentionPolicyText(kind.policy),
    };
  const title = 'Saved';
  const { runs, own, inherited, nextStep } = shown;
  const hasSchedules = (own?.schedules ?? inherited?.schedules ?? []).length > 0;
  const lacksAgent = hasSchedules && !runs?.byAgent;
  const needsRunner = lacksAgent && runs?.here === false;
  // A copy and encryption come first, because the agent needs their secrets.
  const next = nextStep !== undefined && { id: 'next', title: nextStep, primary: true };
  const agent = { ...AGENT_ACTION, primary: !next };
  if (!needsRunner) {
    const runner = lacksAgent ? ' This editor runs the schedules while it is open.' : '';
    const text = `The new policy is in effect from now on.${runner}`;
    return {
      tone: 'good',
      title,
      text,
      actions: [next, lacksAgent && agent],
    };
  }
  return {
    tone: 'info',
    title,
    text: runs.server
      ? `Backups are made only once ${runs.server} runs the schedules.`
      : 'Backups are made only while the schedules run in the background, or in VS Code.',
    actions: applicableEntries([{ ...agent, primary: true }, next && { ...next, primary: false }]),
  };
}

/** Says what a platform does with our backups, whatever the policy says. */
export function platformLimitText({ platform, settings }: ShownPolicy): string | undefined {
  if (platform === undefined) return undefined;
  if (platform.refusal)
    return `${platform.refusal}, so only those in the backup folder are deleted.`;
  if (!platform.settings)
    return 'On the platform, only backups that Cluster Backup made are deleted.';
  const limits = settings?.kinds.map(
    ({ title, policy }) => `${title}: ${policy.manualCount ?? 'not reported'}`,
  );
  return `The platform also limits the number of manual backups (${limits?.join(', ') ?? 'not read'}).`;
}

const SOURCE_LABELS = {
  cluster: 'Set for this cluster',
  file: 'Set for all clusters of the file',
  nobody: 'Default',
};

function fileSettingsTable(settings: readonly FileSetting[]): Table {
  return {
    id: 'file-settings',
    title: 'Settings in the configuration file',
    noun: ['setting', 'settings'],
    columns: [{ title: 'Setting' }, { title: 'Value' }, { title: 'Source' }],
    rows: settings.map(({ field, title, values, isRisky, setIn }) => {
      const [text = 'None', ...lines] = values;
      const tone = isRisky ? 'warning' : undefined;
      const open = `Open ${title.toLowerCase()} in the configuration`;
      return {
        cells: [title, { text, lines, tone }, SOURCE_LABELS[setIn]],
        actions: [{ id: 'open', on: field, title: open, icon: 'go-to-file' }],
      };
    }),
  };
}

/** Returns the backup folder, the encryption and the hooks of a cluster, without their secrets. */
export function fileSettingsOf(config: ClusterConfig, written: WrittenPolicy): FileSetting[] {
  const { own, inherited, backupFolder, encryption } = written;
  const hooks = (name: 'before' | 'after' | 'notices', title: string): FileSetting => ({
    field: `policy.${name}`,
    title,
    values: (own?.[name] ?? inherited?.[name] ?? []).map(hookText),
    setIn: own?.[name] ? 'cluster' : inherited?.[name] ? 'file' : 'nobody',
  });
  return [
    {
      field: 'backupFolder',
      title: 'Backup folder',
      values: [config.backupFolder],
      setIn: backupFolder,
    },
    {
      field: 'encryption',
      title: 'Encryption',
      values: [encryptionSummary(config)],
      isRisky: config.encryption === 'none',
      setIn: encryption,
    },
    hooks('before', 'Hooks before a backup'),
    hooks('after', 'Hooks after a backup'),
    hooks('notices', 'Notifications'),
    ...heartbeatSettings(written),
  ];
}

function heartbeatSettings({ own, inherited }: WrittenPolicy): FileSetting[] {
  const heartbeat = own?.heartbeat ?? inherited?.heartbeat;
  if (heartbeat === undefined) return [];
  const setIn = own?.heartbeat ? 'cluster' : 'file';
  const values = [hookTarget({ heartbeat })];
  return [{ field: 'policy.heartbeat', title: 'Heartbeat', values, setIn }];
}

function hookText(hook: Hook): string {
  return hookTarget(hook) + (hook.on ? ` (on ${hook.on.join(', ')})` : '');
}

/** An address can be a secret, so only its host is shown. */
function hookTarget(hook: Hook): string {
  if ('command' in hook) return hook.command.join(' ');
  const isPlain = 'mail' in hook || typeof addressOf(hook) === 'string';
  return isPlain ? hookName(hook) : 'An address stored as a secret';
}

function encryptionSummary({ encryption }: ClusterConfig): string {
  if (encryption === 'none')
    return 'Not encrypted: anyone who can read the backup folder can read the secrets in it';
  if ('passphrase' in encryption) return 'With a passphrase (OpenPGP)';
  return `With ${counted(encryption.publicKeys.length, 'OpenPGP key')}`;
}
