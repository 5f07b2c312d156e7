import { coreErrors } from '../../core/errors';
import { productTitle, type UcpRule } from './archive/layout';
import { ucpErrors } from './errors';
import { vendorRepository } from './images';
import { counted } from '../../text/figures';
import { isAtLeast } from '../../core/util/versions';

/** A version of UCP or MKE, and how its commands behave. */
export interface UcpVersion {
  /** From the controller's label: `3.2.5`. */
  text: string;
  major: number;
  minor: number;
  /** `Docker UCP 3.2.5`, `Mirantis MKE 3.8.1`. */
  title: string;
  /** Repository of its image. */
  repository: string;
  /** The image, with its tag. */
  image: string;
  /** `backup` requires `--id`, which later versions do not accept. */
  takesId: boolean;
  /** `backup` stops UCP's containers on that manager while it runs. */
  stopsContainers: boolean;
  /** `backup` requires `--passphrase` or `--no-passphrase`. These versions also have backups over the HTTP API. */
  choosesPassphrase: boolean;
  /** The minimum length of a passphrase. */
  minPassphraseLength: number;
  /** The vendor's rule for valid backups of this version. */
  rule: UcpRule['id'];
  /** False for versions that had no documentation when this was written. */
  isDocumented: boolean;
}

/**
 * Returns the properties of a version. Sources: docker/docs datacenter/ucp/2.1 and 2.2 reference/cli/backup.md,
 * reference/ucp/3.0 to 3.2 cli/backup.md, docs.mirantis.com/mke/3.8/cli-ref/mke-cli-backup.html.
 *
 * @param text the value of the controller's label `com.docker.ucp.version`
 * @param image the image repository, if it is not the vendor's
 * @throws `ucp.otherProduct` for MKE 4 and later, `ucp.tooOld` before 2.0, `ucp.unknownVersion` for an invalid version
 */
export function resolveUcpVersion(text: string, image?: string): UcpVersion {
  const [, majorText = '', minorText = '', patch = '0'] =
    /^v?(\d{1,4})\.(\d{1,4})(?:\.(\d{1,4}))?(?:[.+-]|$)/.exec(text) ?? [];
  if (majorText === '' || !/^[A-Za-z0-9_.+-]{1,64}$/.test(text)) {
    throw ucpErrors.unknownVersion({
      message: `"${text.slice(0, 64)}" is not a version of UCP or MKE.`,
    });
  }
  const major = Number(majorText);
  const minor = Number(minorText);
  const plain = text.replace(/^v/, '');
  if (major >= 4) {
    throw ucpErrors.otherProduct({
      message: `MKE ${plain} is a different product from MKE 3: it has no "backup" command in a container.`,
    });
  }
  if (major < 2) {
    throw ucpErrors.tooOld({ message: `UCP ${plain} is older than 2.0.` });
  }
  const repository = image ?? vendorRepository({ major, minor, patch: Number(patch) });
  return {
    text: plain,
    major,
    minor,
    title: productTitle(plain),
    repository,
    image: `${repository}:${plain}`,
    takesId: !isAtLeast(plain, '3.2'),
    stopsContainers: !isAtLeast(plain, '3.2'),
    choosesPassphrase: isAtLeast(plain, '3.2'),
    minPassphraseLength: isAtLeast(plain, '3.0') ? 12 : 1,
    rule: isAtLeast(plain, '3.2') ? 'current' : 'older',
    isDocumented: !isAtLeast(plain, '3.10'),
  };
}

/**
 * Returns the options of UCP's `backup`, which writes the archive to standard output.
 *
 * @param instance UCP's instance ID, which is the swarm's ID
 * @throws `ucp.passphraseTooShort`, before anything runs
 */
export function backupArguments(
  version: UcpVersion,
  { instance, passphrase }: { instance: string | undefined; passphrase: string | undefined },
): string[] {
  if (passphrase !== undefined) assertPassphraseLength(version, passphrase);
  if (version.takesId && instance === undefined) {
    throw coreErrors.unexpected({ message: `The instance of ${version.title} is not known.` });
  }
  return [
    '--jsonlog',
    ...(version.takesId && instance !== undefined ? ['--id', instance] : []),
    ...(passphrase !== undefined
      ? ['--passphrase', passphrase]
      : version.choosesPassphrase
        ? ['--no-passphrase']
        : []),
  ];
}

/** @throws `ucp.passphraseTooShort` */
export function assertPassphraseLength(version: UcpVersion, passphrase: string): void {
  if (Array.from(passphrase).length >= version.minPassphraseLength) return;
  throw ucpErrors.passphraseTooShort({
    message: `The passphrase has fewer than ${counted(version.minPassphraseLength, 'character')}, the minimum for ${version.title}.`,
  });
}
