import type { PlanLine } from '../../core/plan';
import { blocker, warning, info, applying } from '../../core/planLines';
import { productName } from './archive/layout';
import { isBare } from './installed';
import { membership } from './membershipLines';
import { isAtLeast } from './productImages';
import {
  forcesMinimums,
  hostAddress,
  isCertificateName,
  isUnlockKey,
  namesOf,
  UNLOCK_KEY,
  type RestoreFacts,
} from './restoreFacts';
import { decideImage } from './restoreImage';
import { installedLine } from './uninstall';

/** Builds the lines of the restore plan from the facts and answers alone. */
export function planLines(facts: RestoreFacts): PlanLine[] {
  return applying(
    ...decideImage(facts).lines,
    ...membership(facts),
    installedLine(facts),
    autolock(facts),
    instance(facts),
    ...certificateNames(facts),
    rule(facts),
    minimums(facts),
    notRestored(),
  );
}

/** Returns why no safety backup is possible, or undefined if it is. */
export function noSafetyBackup({ installed }: RestoreFacts): string | undefined {
  if (isBare(installed)) return 'UCP is not installed, so there is nothing to back up.';
  if (installed.version === undefined) {
    return 'Only parts of UCP are installed, without a controller to back up.';
  }
  return undefined;
}

function autolock({ swarm, unlockKey }: RestoreFacts): PlanLine | undefined {
  if (swarm.state !== 'manager' || !swarm.autolock) return undefined;
  const isGiven = unlockKey !== undefined;
  const asks = { id: UNLOCK_KEY, title: 'Unlock key of the swarm (SWMKEY-1-…)', given: isGiven };
  if (!isGiven || !isUnlockKey(unlockKey)) {
    return blocker(
      'ucp.autolock',
      isGiven ? 'This is not an unlock key' : 'Autolock is on: enter the unlock key of the swarm',
      (isGiven ? 'It must start with SWMKEY-1-. ' : 'UCP can’t restore without it. ') +
        'To show it, run docker swarm unlock-key on a manager.',
      { asks },
    );
  }
  return warning(
    'ucp.unlockKeyShown',
    'The unlock key is visible in a command line during the restore',
    'UCP accepts it only this way, so anyone with access to that engine can see it with docker inspect. Rotate it ' +
      'afterwards: docker swarm unlock-key --rotate',
    { asks },
  );
}

function instance({ backup, swarm }: RestoreFacts): PlanLine {
  const bundles =
    'Its root CA is not restored. Administrators must download their client bundles again, and other users may have to, ' +
    'too.';
  const source = backup.instance;
  if (swarm.state === 'manager' && source !== undefined && source === swarm.id) {
    return info(
      'ucp.sameSwarm',
      'The backup was made on this swarm',
      'Client bundles that were valid then are valid again.',
    );
  }
  if (source === undefined && swarm.state === 'manager') {
    return warning(
      'ucp.swarmUnknown',
      'It is not known whether the backup was made on this swarm',
      `If it was made on another swarm: ${bundles}`,
    );
  }
  return warning(
    'ucp.otherSwarm',
    'Client bundles stop working: the backup was made on another swarm',
    bundles,
  );
}

/** Returns the addresses that are missing from the controllers' certificate. */
export function unnamed(facts: RestoreFacts): string[] {
  const { backup, swarm } = facts;
  if (backup.sans === undefined) return [];
  const address = hostAddress(facts);
  const reached =
    swarm.state === 'manager'
      ? swarm.managers.filter(({ isUp }) => isUp).map((manager) => manager.address)
      : address === undefined
        ? []
        : [address];
  return [...new Set(reached)].filter((one) => one !== '' && backup.sans?.includes(one) === false);
}

function certificateNames(facts: RestoreFacts): PlanLine[] {
  const missing = unnamed(facts);
  const answer = facts.answers['san']?.trim();
  const asked = namesOf(answer);
  if (missing.length === 0 && asked.length === 0) return [];
  const value = answer ?? missing.join(', ');
  const questions = [
    {
      answer: 'san',
      title: 'Additional names and addresses, separated by commas',
      value,
      action: 'Add these names',
    },
  ];
  const bad = asked.find((name) => !isCertificateName(name));
  if (bad !== undefined) {
    return [
      blocker(
        'ucp.badName',
        `"${bad}" is not a valid name for a certificate`,
        'Enter host names and addresses, separated by commas.',
        { questions },
      ),
    ];
  }
  const left = missing.filter((name) => !asked.includes(name));
  const told: PlanLine[] =
    asked.length === 0
      ? []
      : [
          {
            severity: 'info',
            code: 'ucp.namesAdded',
            title: `These names are added to the certificate: ${asked.join(', ')}`,
            ...(left.length === 0 && { questions }),
          },
        ];
  if (left.length === 0) return told;
  return [
    ...told,
    warning(
      'ucp.names',
      `The certificate in the backup does not contain ${left.join(', ')}`,
      'UCP restores the controllers’ certificate unchanged. Browsers and client bundles refuse it at ' +
        'addresses that it does not contain. To add names, enter them here (--san).',
      { questions },
    ),
  ];
}

function rule({ backup }: RestoreFacts): PlanLine | undefined {
  if (backup.rule === undefined) return undefined;
  const { version } = backup;
  const older = backup.rule === 'older';
  // The archive's contents do not match the version in the manifest.
  if (version !== undefined && older === isAtLeast(version, 3, 2)) {
    return warning(
      'ucp.ruleDiffers',
      `The archive looks like one of ${older ? 'UCP up to 3.1' : 'UCP 3.2 or later'}, but its manifest says ${version}`,
      'Check that this is the right file.',
    );
  }
  return info(
    'ucp.sound',
    `The backup meets the vendor’s rule for valid backups of ${older ? 'UCP up to 3.1' : `${productName(version)} from 3.2 on`}`,
  );
}

/** UCP refuses small machines, such as those of a test cluster, without `--force-minimums` (3.2 and later). */
function minimums(facts: RestoreFacts): PlanLine | undefined {
  const version = decideImage(facts).image?.version;
  if (version === undefined || !isAtLeast(version, 3, 2)) return undefined;
  const isIgnored = forcesMinimums(facts);
  return {
    severity: isIgnored ? 'warning' : 'info',
    code: 'ucp.minimums',
    title: isIgnored
      ? 'The vendor’s minimum requirements for memory and disk are ignored'
      : 'UCP refuses a machine below the vendor’s minimum memory and disk',
    questions: [
      {
        answer: 'minimums',
        title: 'Minimum requirements',
        value: isIgnored ? 'ignore' : 'ask',
        options: [
          { value: 'ask', label: 'Check them' },
          { value: 'ignore', label: 'Ignore them (--force-minimums)' },
        ],
      },
    ],
  };
}

function notRestored(): PlanLine {
  return info(
    'ucp.notRestored',
    'Not in the backup: swarm services, stacks, networks, configs, secrets, volumes, and the registry',
    'Existing ones do not change. If they are lost, first restore the backup of the swarm, then this one, ' +
      'then the registry (DTR, MSR). The backup does not contain the labels of Kubernetes nodes either.',
  );
}
