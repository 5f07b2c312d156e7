import type { PlanLine, ListedQuestion } from '../../../core/model/plan';
import { blocker, warning, info, applicableLines } from '../../../core/model/planLines';
import { isAtLeast } from '../../../core/util/versions';
import { productName } from '../archive/layout';
import { isAbsent } from '../installed';
import { membershipLines } from './membershipLines';
import {
  forcesMinimums,
  chosenHostAddress,
  isCertificateName,
  isUnlockKey,
  parseCertificateNames,
  UNLOCK_KEY_ID,
  type RestoreFacts,
} from './restoreFacts';
import { chooseRestoreImage } from './chooseImage';
import { installedLine } from './uninstall';

/** Builds the lines of the restore plan from the facts and answers alone. */
export function ucpRestoreLines(facts: RestoreFacts): PlanLine[] {
  return applicableLines(
    ...chooseRestoreImage(facts).lines,
    ...membershipLines(facts),
    installedLine(facts),
    autolockLine(facts),
    sourceSwarmLine(facts),
    ...certificateNameLines(facts),
    vendorRuleLine(facts),
    minimumsLine(facts),
    notRestoredLine(),
  );
}

/** Returns why no safety backup is possible, or undefined if it is. */
export function noSafetyBackupReason({ installed }: RestoreFacts): string | undefined {
  if (isAbsent(installed)) return 'UCP is not installed, so there is nothing to back up.';
  if (installed.version === undefined) {
    return 'Only parts of UCP are installed, without a controller to back up.';
  }
  return undefined;
}

function autolockLine({ swarm, unlockKey }: RestoreFacts): PlanLine | undefined {
  if (swarm.state !== 'manager' || !swarm.autolock) return undefined;
  const isGiven = unlockKey !== undefined;
  const asks = { id: UNLOCK_KEY_ID, title: 'Unlock key of the swarm (SWMKEY-1-…)', given: isGiven };
  if (!isGiven || !isUnlockKey(unlockKey)) {
    return blocker(
      'ucp.autolock',
      isGiven ? 'This is not an unlock key' : 'Autolock is on: enter the unlock key of the swarm',
      (isGiven ? 'It must start with SWMKEY-1-. ' : 'UCP can’t restore without it. ') +
        'To show it, run docker swarm unlock-key on a manager. UCP takes it only as an argument, which other users of that manager can see during the restore.',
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

function sourceSwarmLine({ backup, swarm }: RestoreFacts): PlanLine {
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
function addressesMissingFromCertificate(facts: RestoreFacts): string[] {
  const { backup, swarm } = facts;
  if (backup.sans === undefined) return [];
  const address = chosenHostAddress(facts);
  const reached =
    swarm.state === 'manager'
      ? swarm.managers.filter(({ isUp }) => isUp).map((manager) => manager.address)
      : address === undefined
        ? []
        : [address];
  return [...new Set(reached)].filter((one) => one !== '' && backup.sans?.includes(one) === false);
}

function certificateNameLines(facts: RestoreFacts): PlanLine[] {
  const missing = addressesMissingFromCertificate(facts);
  const answer = facts.answers['san']?.trim();
  const requested = parseCertificateNames(answer);
  if (missing.length === 0 && requested.length === 0) return [];
  const value = answer ?? missing.join(', ');
  const questions: ListedQuestion[] = [
    {
      answer: 'san',
      title: 'Additional names and addresses, separated by commas',
      value,
      action: 'Add These Names',
    },
  ];
  const invalid = requested.find((name) => !isCertificateName(name));
  if (invalid !== undefined) {
    return [
      blocker(
        'ucp.badName',
        `"${invalid}" is not a valid name for a certificate`,
        'Enter host names and addresses, separated by commas.',
        { questions },
      ),
    ];
  }
  const stillMissing = missing.filter((name) => !requested.includes(name));
  const addedLines: PlanLine[] =
    requested.length === 0
      ? []
      : [
          info(
            'ucp.namesAdded',
            `These names are added to the certificate: ${requested.join(', ')}`,
            undefined,
            { ...(stillMissing.length === 0 && { questions }) },
          ),
        ];
  if (stillMissing.length === 0) return addedLines;
  return [
    ...addedLines,
    warning(
      'ucp.names',
      `The certificate in the backup does not contain ${stillMissing.join(', ')}`,
      'UCP restores the controllers’ certificate unchanged. Browsers and client bundles refuse it at ' +
        'addresses that it does not contain. To add names, enter them here (--san).',
      { questions },
    ),
  ];
}

function vendorRuleLine({ backup }: RestoreFacts): PlanLine | undefined {
  if (backup.rule === undefined) return undefined;
  const { version } = backup;
  const older = backup.rule === 'older';
  // The archive's contents do not match the version in the manifest.
  if (version !== undefined && older === isAtLeast(version, '3.2')) {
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
function minimumsLine(facts: RestoreFacts): PlanLine | undefined {
  const version = chooseRestoreImage(facts).image?.version;
  if (version === undefined || !isAtLeast(version, '3.2')) return undefined;
  const isIgnored = forcesMinimums(facts);
  return (isIgnored ? warning : info)(
    'ucp.minimums',
    isIgnored
      ? 'The vendor’s minimum requirements for memory and disk are ignored'
      : 'UCP refuses a machine below the vendor’s minimum memory and disk',
    undefined,
    {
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
    },
  );
}

function notRestoredLine(): PlanLine {
  return info(
    'ucp.notRestored',
    'Not in the backup: swarm services, stacks, networks, configs, secrets, volumes, and the registry',
    'Existing ones do not change. If they are lost, first restore the backup of the swarm, then this one, ' +
      'then the registry (DTR, MSR). The backup does not contain the labels of Kubernetes nodes either.',
  );
}
