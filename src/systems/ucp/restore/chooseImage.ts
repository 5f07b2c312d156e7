import { defined } from '../../../core/util/defined';
import type { PlanLine, ListedQuestion } from '../../../core/model/plan';
import { blocker, warning, info } from '../../../core/model/planLines';
import { compareMinorVersions, compareVersions, isAtLeast } from '../../../core/util/versions';
import { productName } from '../archive/layout';
import { IF_INSTALLED } from '../capabilities';
import { isInstalled } from '../installed';
import { parseVersion, type UcpImage } from '../images';
import type { RestoreFacts } from './restoreFacts';

/** The image for a restore, and the plan lines about it. */
interface ImageDecision {
  /** Undefined if the plan has a blocker. */
  image?: UcpImage;
  /** Whether UCP's own version check is overridden. */
  force: boolean;
  lines: PlanLine[];
}

type Facts = Pick<
  RestoreFacts,
  'backup' | 'images' | 'answers' | 'accepted' | 'repositoryOf' | 'installed'
>;

/** A blocker that the user may accept, in 3.2 and later. */
const VERSION_DIFFERS = 'ucp.versionDiffers';

/**
 * Whether an image version can restore a backup version. Up to 3.1 they must be equal. From 3.2 on, a later patch works
 * too (docker/docs, ee/admin/restore/restore-ucp.md; ee/ucp/admin/backups-and-disaster-recovery.md for 3.0).
 */
export function canRestore(image: string, backup: string): boolean {
  if (parseVersion(image) === undefined || parseVersion(backup) === undefined) return false;
  if (image === backup) return true;
  if (!isAtLeast(backup, '3.2')) return false;
  return compareMinorVersions(image, backup) === 0 && compareVersions(image, backup) > 0;
}

/** Whether something is uninstalled before the restore. */
function uninstallsFirst({ installed, answers }: Facts): boolean {
  return isInstalled(installed) || (answers['uninstall'] ?? IF_INSTALLED) !== IF_INSTALLED;
}

/** Chooses the image for a restore. */
export function chooseRestoreImage(facts: Facts): ImageDecision {
  const manifestVersion = facts.backup.version;
  const answered = facts.answers['version']?.trim();
  const version = manifestVersion ?? answered;
  const questions = manifestVersion === undefined ? [versionQuestion(facts)] : [];
  if (version === undefined || parseVersion(version) === undefined)
    return unknownVersionDecision(facts, questions);
  const repository = facts.repositoryOf(version);
  if (repository === undefined)
    return { force: false, lines: [otherProductBlocker(version, questions)] };
  if (!isAtLeast(version, '2.1'))
    return { force: false, lines: [tooOldBlocker(version, questions)] };
  const lines = manifestVersion === undefined ? [assumedVersionLine(version, questions)] : [];
  const requested = facts.answers['image']?.trim();
  // Uninstalling can't be undone, so only the exact version that the vendor requires is accepted.
  const isExact = uninstallsFirst(facts);
  const isSuitable = ({ version: imageVersion }: UcpImage) =>
    isExact ? imageVersion === version : canRestore(imageVersion, version);
  const suitable = facts.images.filter(isSuitable);
  const exact = suitable.find((image) => image.version === version);
  const image =
    requested === undefined
      ? (exact ?? suitable[0])
      : facts.images.find((i) => i.reference === requested);
  if (image === undefined) {
    return {
      force: false,
      lines: [
        ...lines,
        missingImageBlocker(facts, version, requested ?? `${repository}:${version}`),
      ],
    };
  }
  if (isSuitable(image)) {
    return { image, force: false, lines: [...lines, suitableImageLine(facts, image, version)] };
  }
  // Only 3.2 and later can be forced to restore another version.
  const canForce = isAtLeast(image.version, '3.2');
  const accepted = canForce && facts.accepted.has(VERSION_DIFFERS);
  const line = versionDiffersLine(facts, image, version, { canForce, accepted });
  return { ...(accepted && { image }), force: accepted, lines: [...lines, line] };
}

function unknownVersionDecision(facts: Facts, questions: ListedQuestion[]): ImageDecision {
  const line = blocker(
    'ucp.versionUnknown',
    'The version that made this backup is unknown',
    'It is not in the archive, and the file has no manifest. UCP restores only backups of its own version. ' +
      (facts.images.length === 0
        ? 'This engine has no UCP image: pull that of the version that made the backup.'
        : 'Enter the version. UCP checks it too, and refuses a backup of another version.'),
    { questions },
  );
  return { force: false, lines: [line] };
}

function otherProductBlocker(version: string, questions: ListedQuestion[]): PlanLine {
  return blocker(
    'ucp.otherProduct',
    `${version} is not a version of UCP 2 or 3, or of MKE 3`,
    'MKE 4 is a different product with its own tools.',
    { questions },
  );
}

/**
 * UCP 2.0 restores over the existing installation, and only on the node that made the backup (docker/orca,
 * bootstrap/restore).
 */
function tooOldBlocker(version: string, questions: ListedQuestion[]): PlanLine {
  return blocker(
    'ucp.restoreTooOld',
    `A backup of UCP ${version} can be inspected, but not restored with Cluster Backup`,
    'Restore it with UCP 2.0, on the controller on which it was made.',
    { questions },
  );
}

function versionQuestion({ images, answers }: Facts): ListedQuestion {
  const versions = [...new Set(images.map(({ version }) => version))];
  const only = answers['version'] ?? (versions.length === 1 ? versions[0] : undefined);
  return {
    answer: 'version',
    title: 'Version that made the backup',
    ...defined({ value: only }),
    ...(versions.length > 0 && {
      options: versions.map((version) => ({ value: version, label: version })),
    }),
  };
}

function assumedVersionLine(version: string, questions: ListedQuestion[]): PlanLine {
  return warning(
    'ucp.versionUnknown',
    `This backup is treated as one of ${productName(version)} ${version}, as you entered`,
    'Cluster Backup can’t check this. UCP does, and refuses a backup of another version.',
    { questions },
  );
}

/** Returns a question only if there is another image to choose. */
function imageQuestion({ images, answers }: Facts, used?: UcpImage): ListedQuestion[] {
  const value = answers['image'] ?? used?.reference;
  const others = images.filter((image) => image !== used);
  if (others.length === 0) return [];
  return [
    {
      answer: 'image',
      title: 'Image for the restore',
      ...defined({ value }),
      options: images.map(({ reference }) => ({ value: reference, label: reference })),
    },
  ];
}

function missingImageBlocker(facts: Facts, version: string, reference: string): PlanLine {
  const mayBeLater = isAtLeast(version, '3.2') && !uninstallsFirst(facts);
  const later = mayBeLater ? ' or a later patch' : '';
  return blocker(
    'ucp.imageMissing',
    `The image ${reference} is not on the engine`,
    `A backup of ${version} can be restored only by ${version}${later}. On that machine: docker pull ${reference}`,
    { questions: imageQuestion(facts) },
  );
}

function suitableImageLine(facts: Facts, image: UcpImage, version: string): PlanLine {
  const questions = imageQuestion(facts, image);
  if (image.version === version) {
    return info(
      'ucp.version',
      `Restored by ${image.reference}, the version that made the backup`,
      undefined,
      { questions },
    );
  }
  return warning(
    'ucp.laterPatch',
    `The backup is from ${version}, and ${image.reference} restores it`,
    `A later patch version can do that. To use exactly the same version: docker pull ${image.reference.replace(/:[^:]*$/, '')}:${version}`,
    { questions },
  );
}

function versionDiffersLine(
  facts: Facts,
  image: UcpImage,
  version: string,
  { canForce, accepted }: { canForce: boolean; accepted: boolean },
): PlanLine {
  const rule = !isAtLeast(version, '3.2')
    ? `A backup of ${version} can be restored only by ${version}.`
    : !uninstallsFirst(facts)
      ? `A backup of ${version} can be restored only by the same minor version, with this patch or a later one.`
      : `The current installation is removed first, and after that only exactly ${version} is certain to work.`;
  return (accepted ? warning : blocker)(
    VERSION_DIFFERS,
    `The backup is from ${version}, but ${image.reference} is another version`,
    accepted
      ? `${rule} The restore is forced (--force).`
      : canForce
        ? `${rule} UCP refuses this unless it is forced, and the result may be unusable.`
        : `${rule} UCP refuses it.`,
    { ...(canForce && { acceptable: true }), questions: imageQuestion(facts, image) },
  );
}
