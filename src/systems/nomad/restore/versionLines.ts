import type { PlanLine } from '../../../core/model/plan';
import { blocker, info } from '../../../core/model/planLines';
import type { SnapshotReport } from '../../../core/ports';
import { compareMinorVersions, compareVersions } from '../../../core/util/versions';
import { nomadFactsOf } from '../snapshot/facts';
import { firstVersionOf, isEnterpriseType } from '../snapshot/recordTypes';

const RISK = "A server that can't read a snapshot crashes.";

/**
 * Returns the lines on whether the cluster can read the snapshot (hashicorp/nomad#20072).
 *
 * @param target the version of the oldest server
 * @param madeBy undefined for an imported snapshot
 */
export function versionLines(
  content: SnapshotReport,
  target: string | undefined,
  madeBy: string | undefined,
): PlanLine[] {
  const doubt = (title: string, reason: string) =>
    blocker(
      'nomad.unknownTypes',
      title,
      `${reason} ${RISK} Accept this only if all servers run the edition that made the backup, in the same version or a newer one.`,
      { acceptable: true },
    );
  if (target === undefined)
    return [
      doubt("The cluster's version is not known", 'The agent lists no server of this region.'),
    ];
  const types = nomadFactsOf(content).recordTypes;
  const tooNew = types.filter(
    (name) => compareVersions(target, firstVersionOf(name, target) ?? target) < 0,
  );
  const needed = tooNew
    .map((name) => firstVersionOf(name, target) ?? '')
    .sort(compareVersions)
    .at(-1);
  if (needed !== undefined) {
    const detail = `It does not support these record types: ${tooNew.join(', ')}. ${RISK} Upgrade all servers to ${madeBy ?? needed} or later.`;
    return [blocker('nomad.tooOld', `Nomad ${target} is too old to read the backup`, detail)];
  }
  // hashicorp/nomad#24412
  if (compareVersions(target, '1.9.2') === 0 && types.includes('TimeTable')) {
    const detail =
      'It stops reading at the record type TimeTable, and reports success with most data missing. Upgrade all servers to 1.9.3 or later.';
    return [blocker('nomad.tooOld', `Nomad ${target} can't read the backup`, detail)];
  }
  const isOlder = madeBy !== undefined && compareMinorVersions(target, madeBy) < 0;
  const mayBeOlder = isOlder || madeBy === undefined;
  const unknown = types.filter(
    (name) =>
      firstVersionOf(name) === undefined &&
      (mayBeOlder || (isEnterpriseType(name) && !target.includes('+ent'))),
  );
  const reason =
    unknown.length > 0
      ? `The backup has records of the types ${unknown.join(', ')}.`
      : mayBeOlder && content.notUnderstood;
  if (reason) return [doubt(`Nomad ${target} may not be able to read the backup`, reason)];
  return [
    isOlder
      ? blocker(
          'nomad.version',
          `The backup is from Nomad ${madeBy}, but the cluster runs ${target}`,
          'Settings that the older version does not support are lost. Upgrade the servers first.',
          { acceptable: true },
        )
      : info('nomad.version', `Nomad ${target} can read every record type of the backup`),
  ];
}
