import { refusalText } from '../../archive/refusals';
import { defined } from '../../../../core/util/defined';
import type { PlannedChange, ListedQuestion, RestorePlanItem } from '../../../../core/model/plan';
import { blocker, info, warning } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { compareMinorVersions } from '../../../../core/util/versions';
import { listAt, objectAt, valueAt } from '../../../shared/jsonValues';
import type { Definition, SwarmManifest } from '../../archive/layout';
import { suggestDumps } from '../dumps/suggestDumps';
import { raftNote } from '../../swarm/raftState';
import { shortListText } from '../../changes/decideNetwork';
import { hasAutolock } from '../../swarm/restore/decideSwarm';
import { lostDataNotices } from '../../swarm/restore/lostData';
import {
  answeredYes,
  BLOCKER_CODES,
  type PlanInput,
  type RestoreTarget,
} from '../../changes/model';
import { projectFileNotices } from '../../compose/files/decideFile';
import { isMountedFileId } from '../../objects/mountedFiles';
import {
  targetNodeFor,
  backupNodeNames,
  isRenamedNode,
  nodeRemovalText,
} from '../../changes/targetNode';
import { missingNodesLine } from './replacementNodes';
import { processorNotices } from './processorNotices';

/** Reports which nodes replace which, and which are missing. */
function* nodeNotices(
  input: PlanInput,
  changes: readonly PlannedChange[],
): Iterable<RestorePlanItem> {
  const { target } = input;
  const missing: string[] = [];
  for (const name of backupNodeNames(input.source)) {
    const node = targetNodeFor(name, input);
    if (node !== undefined && node.name !== name) {
      yield info(
        'swarm.nodeMapped',
        isRenamedNode(name, input)
          ? `The machine ${name} is now named ${node.name}`
          : `The machine ${node.name} replaces the machine ${name}`,
        nodeRemovalText(name, input),
      );
    }
    const isNeeded = changes.some(
      ({ id, chosen, code }) =>
        chosen &&
        code === BLOCKER_CODES.nodeMissing &&
        (id === `node/${name}` || id.split('/', 3)[1] === name),
    );
    if (isNeeded) missing.push(name);
  }
  if (missing.length > 0) yield missingNodesLine(missing, input, changes);
  if (target.unreached.length > 0) {
    yield warning(
      'swarm.engineUnreached',
      'Could not connect to all configured engines',
      target.unreached.join('; '),
    );
  }
}

/** Whether a change needs a swarm. Volumes, containers and other objects of a single node do not. */
function needsSwarm({ id, kind }: PlannedChange): boolean {
  return kind !== 'volume' && kind !== 'container' && id.split('/').length < 3;
}

/** Reports whether the target has a usable swarm, and how it differs from the backup's. */
function* swarmNotices(
  { target, source, choices }: PlanInput,
  changes: readonly PlannedChange[],
  addresses: readonly string[],
): Iterable<RestorePlanItem> {
  const needs = changes.some((change) => change.chosen && needsSwarm(change));
  const { name } = target.engine;
  if (!target.swarm && needs) {
    if (target.state !== 'inactive') {
      const isLocked = target.state === 'locked';
      yield blocker(
        isLocked ? 'swarm.locked' : 'swarm.noManager',
        isLocked
          ? `The swarm of ${name} is locked`
          : `The engine of ${name} can't list the swarm's objects`,
        isLocked
          ? 'Unlock it with docker swarm unlock and its unlock key.'
          : 'Use the engine of a manager whose swarm has a leader. If there is none, recover the swarm.',
      );
      return;
    }
    const address = choices.answers?.initSwarm ?? '';
    if (address === '') {
      const [proposed] = addresses;
      const question: ListedQuestion = {
        answer: 'initSwarm',
        title: 'Address at which other nodes reach this one',
        action: 'Create a swarm on this engine',
        ...defined({ value: proposed }),
      };
      yield blocker(
        'swarm.notInSwarm',
        `The engine of ${name} is in no swarm`,
        'Join it to a swarm, or create one. A new swarm needs an IP address of this machine that all other nodes can reach.',
        { questions: [question] },
      );
      return;
    }
  }
  yield* otherSwarmNotices(source.manifest, target);
  const live = target.definitions.find(({ kind }) => kind === 'swarm');
  const isLocked = live !== undefined && hasAutolock(objectAt(live.value, 'Spec'));
  if (source.manifest.swarm?.autolock === true && !isLocked) {
    yield warning(
      'swarm.autolock',
      'Autolock was on in the backup, and is off in this swarm',
      'A restore does not change this. To turn it on: docker swarm update --autolock=true',
    );
  }
  if (source.manifest.raft !== undefined) {
    yield info(
      'swarm.raftNotUsed',
      'The Raft state in the backup is not restored',
      `A restore creates the objects one by one. ${raftNote(source.manifest.raft)} By hand: docs/swarm-recovery.md.`,
    );
  }
}

export function otherSwarmNotices(
  { swarm }: SwarmManifest,
  { swarmId }: RestoreTarget,
): RestorePlanItem[] {
  // The output of `docker service inspect` does not name its swarm.
  if (!swarm?.id || swarmId === undefined || swarm.id === swarmId) return [];
  const detail = `IDs are converted from swarm ${swarm.id} to ${swarmId}.`;
  return [info('swarm.otherSwarm', 'The backup is of another swarm', detail)];
}

/** Lists the notices of a restore plan, and of an undo. A blocker among them stops the whole restore. */
export function restorePlanNotices(
  input: PlanInput,
  changes: readonly PlannedChange[],
  addresses: readonly string[],
): RestorePlanItem[] {
  const active = changes.filter(isActiveChange);
  const definitions = new Map(input.source.definitions.map((one) => [one.id, one]));
  const services = active.flatMap(({ id, kind }) => {
    const definition = definitions.get(id);
    return kind === 'service' && definition !== undefined ? [definition] : [];
  });
  return [
    ...swarmNotices(input, changes, addresses),
    ...unsafeContentNotices(input),
    ...versionNotices(input),
    ...processorNotices(input, active),
    ...nodeNotices(input, changes),
    ...leftOutNotices(input, changes),
    ...suggestDumps(input.source, changes),
    ...secretNotices(changes),
    ...projectFileNotices(input, changes),
    ...serviceNotices(input, services),
    ...lostDataNotices(changes, input),
  ];
}

function unsafeContentNotices({ source }: PlanInput): RestorePlanItem[] {
  return [...source.contents.values()].flatMap(({ folder, refused }) =>
    refused === undefined || !/^snapshot\.(escapes|bomb|badName)\b/.test(refused.code)
      ? []
      : [
          blocker(
            'swarm.hostile',
            `The backup has unusual content in ${folder}`,
            refusalText(refused),
          ),
        ],
  );
}

function* versionNotices({ source, target }: PlanInput): Iterable<RestorePlanItem> {
  const backupVersion = source.manifest.engine.version;
  const targetVersion = target.engine.version;
  const order = compareMinorVersions(targetVersion, backupVersion);
  if (backupVersion === '' || order === 0) return;
  const isOlder = order < 0;
  yield (isOlder ? warning : info)(
    'swarm.engineVersion',
    `The backup was made with Docker ${backupVersion}, and the target has ${targetVersion}`,
    isOlder
      ? 'An older engine may ignore newer settings. Differences are reported after the restore.'
      : 'Differences are reported after the restore.',
  );
}

function* leftOutNotices(
  { source }: PlanInput,
  changes: readonly PlannedChange[],
): Iterable<RestorePlanItem> {
  const isUnneeded = ({ chosen, kind, action }: PlannedChange) =>
    !chosen || (kind === 'secret' && action === 'leave');
  const unneeded = new Set(changes.filter(isUnneeded).map(({ id }) => id));
  const left = source.manifest.left.filter(
    ({ kind, node, name }) => !unneeded.has([kind, node, name].filter(Boolean).join('/')),
  );
  if (left.length === 0) return;
  const lines = left.map(({ kind, name, node, message }) => {
    const where = node === undefined ? '' : ` on ${node}`;
    return `${kind} ${name}${where}: ${message}`;
  });
  yield (left.some(({ reason }) => reason !== 'notChosen') ? warning : info)(
    'swarm.left',
    `The backup does not contain the whole cluster (missing: ${left.length})`,
    lines.join(' '),
  );
}

function* secretNotices(changes: readonly PlannedChange[]): Iterable<RestorePlanItem> {
  const missing = changes.filter(
    ({ id, chosen, code }) =>
      chosen && code === BLOCKER_CODES.payloadMissing && !isMountedFileId(id),
  );
  if (missing.length === 0) return;
  yield warning(
    'swarm.secretsNeeded',
    missing.length === 1
      ? 'The value of one secret is needed'
      : `The values of ${missing.length} secrets are needed`,
    `Docker never reveals ${missing.length === 1 ? 'it' : 'them'}: ${shortListText(missing.map(({ name }) => name))}.`,
  );
}

function* serviceNotices(
  { choices }: PlanInput,
  services: readonly Definition[],
): Iterable<RestorePlanItem> {
  const dynamic = answeredYes(choices, 'pinPorts') ? [] : services.filter(hasDynamicPort);
  if (dynamic.length > 0) {
    const options = [{ value: 'yes', label: 'Yes' }];
    const question: ListedQuestion = {
      answer: 'pinPorts',
      title: 'Publish the same ports',
      options,
    };
    yield info(
      'swarm.dynamicPorts',
      'Some services get different ports',
      `Docker chooses new ports for ${shortListText(dynamic.map(({ name }) => name))}.`,
      { questions: [{ ...question, action: 'Keep the Ports' }] },
    );
  }
}

function hasDynamicPort(definition: Definition): boolean {
  const spec = objectAt(definition.value, 'Spec');
  return listAt(spec, 'EndpointSpec', 'Ports').some((port) => {
    const number = valueAt(port, 'PublishedPort') ?? 0;
    return number === 0;
  });
}
