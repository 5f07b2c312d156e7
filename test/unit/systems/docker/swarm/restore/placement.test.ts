import assert from 'node:assert/strict';
import type { RestoreChoices } from '../../../../../../src/core/model/model';
import type { RestoreRecord } from '../../../../../../src/core/model/restoreRecord';
import type { PlanInput } from '../../../../../../src/systems/docker/changes/model';
import { REHEARSAL } from '../../../../../../src/systems/docker/changes/rehearsal';
import {
  emptyPlanning,
  planObjects,
} from '../../../../../../src/systems/docker/restore/plan/planner';
import { replacementQuestions } from '../../../../../../src/systems/docker/restore/plan/replacementNodes';
import { localMountsOf } from '../../../../../../src/systems/docker/swarm/restore/localData';
import { keptServiceNotices } from '../../../../../../src/systems/docker/swarm/restore/placement';
import {
  rejectionProblem,
  dataProblem,
  pendingProblem,
} from '../../../../../../src/systems/docker/swarm/restore/taskProblems';
import { splitDataNotices } from '../../../../../../src/systems/docker/swarm/restore/splitData';
import { stackAmounts } from '../../../../../../src/systems/docker/backup/stackAmounts';
import { nodeRemovalText } from '../../../../../../src/systems/docker/changes/targetNode';
import { usersOf } from '../../../../../../src/systems/docker/compose/projects/users';
import { objectAt } from '../../../../../../src/systems/shared/jsonValues';
import { overwrittenName } from '../../../../../../src/sheets/planAnswer';
import { definitionsOf } from '../../../../../support/swarm/definitions';
import {
  node,
  service,
  sourceWith,
  targetWith,
  volume,
  type ServiceShape,
} from '../../../../../support/swarm/restoring';

interface Scene {
  web?: ServiceShape;
  /** The volume on each node of the backup. */
  data?: Record<string, string>;
  volumeFields?: Record<string, unknown>;
  emptyOn?: string;
  idle?: string[];
  /** The backup lacks the volume of this node. */
  lackingOn?: string;
  /** The data is in the folder /data. */
  isFolder?: boolean;
  maxReplicas?: number;
  /** The service on the target. With it, the target has the volumes too. */
  live?: ServiceShape;
  isChanged?: boolean;
  nodes?: string[];
  down?: string[];
  drained?: string;
  choices?: RestoreChoices;
}

const SAVED_NODES = ['m1', 'w1', 'w2'];
const TWO = { Replicated: { Replicas: 2 } };
const SLOTS: Scene = {
  web: { volumes: ['data-{{.Task.Slot}}'], mode: TWO },
  data: { w1: 'data-1', w2: 'data-2' },
};
const ON_ID_OF_W1 = { constraints: ['node.id==id-w1'] };
const W1_TO_W2 = { answers: { 'node:w1': 'w2' } };

const nodesOf = (names: string[]) =>
  names.map((name) => node(name, { Role: name.startsWith('m') ? 'manager' : 'worker' }));
const webOf = (shape?: ServiceShape) => service('web', { volumes: ['data'], ...shape });

function inputOf(scene: Scene): PlanInput {
  const { data = { w1: 'data' }, nodes = SAVED_NODES, down = [], choices = {}, live } = scene;
  const volumes = Object.entries(data).flatMap(([on, name]) =>
    scene.isFolder
      ? {
          id: `folder/${on}/${name}`,
          kind: 'folder' as const,
          name,
          node: on,
          value: { Name: name, Type: 'folder' },
        }
      : definitionsOf({ volumes: [volume(name, scene.volumeFields)] }, on),
  );
  const web = webOf(scene.web);
  const task = objectAt(web, 'Spec', 'TaskTemplate');
  if (scene.maxReplicas) task.Placement = { MaxReplicas: scene.maxReplicas };
  if (scene.isFolder)
    objectAt(task, 'ContainerSpec').Mounts = [{ Type: 'bind', Source: '/data', Target: '/v' }];
  const source = sourceWith({ nodes: nodesOf(SAVED_NODES), services: [web] });
  source.manifest.idleVolumes = scene.idle;
  if (scene.lackingOn)
    source.manifest.left = [
      { kind: 'volume', name: 'data', node: scene.lackingOn, reason: 'notReached', message: '' },
    ];
  const target = targetWith({ nodes: nodesOf(nodes), services: live ? [webOf(live)] : [] });
  const contentOn = (on?: string) => ({
    folder: '',
    sha256: '',
    bytes: 2048,
    fileBytes: on === scene.emptyOn ? 0 : 9,
  });
  return {
    source: {
      ...source,
      definitions: [...source.definitions, ...volumes],
      contents: new Map(volumes.map((saved) => [saved.id, contentOn(saved.node)])),
    },
    target: {
      ...target,
      definitions: [...target.definitions, ...(live ? volumes : [])],
      nodes: target.nodes.map((found) => ({
        ...found,
        isDown: down.includes(found.name),
        isUnavailable: found.name === scene.drained,
      })),
    },
    facts: {
      images: new Map(),
      contents: new Map(volumes.map(({ id }) => [id, scene.isChanged ? 'differs' : 'same'])),
    },
    choices,
    payloads: {},
  };
}

describe('the placement of a restored service', () => {
  const onW1 = { constraints: ['node.hostname==W1'] };
  const both = { w1: 'data', w2: 'data' };
  const cases: [string, Scene, RegExp][] = [
    ['keeps it on the node of its data', {}, /^create .*keeps it on w1/],
    ['follows its data to a replacement', { choices: W1_TO_W2 }, /^create .*keeps it on w2/],
    ['adds nothing to a sufficient constraint', { web: onW1 }, /^create$/],
    ['adds nothing to a global service', { web: { mode: { Global: {} } } }, /^create$/],
    ['adds nothing on a single node', { nodes: ['w1'] }, /^create$/],
    [
      'adds nothing for a share',
      {
        volumeFields: { Options: { type: 'nfs', device: ':/data' } },
        choices: { accept: ['mountedElsewhere'] },
      },
      /^create$/,
    ],
    [
      'changes a replaced host name',
      { web: onW1, choices: W1_TO_W2 },
      /^create .* node.hostname == w2\.$/,
    ],
    [
      'changes the host name of an existing service',
      { web: onW1, live: onW1, choices: { ...W1_TO_W2, conflict: 'replace' } },
      /^update .* == w2/,
    ],
    [
      'keeps host names in a rehearsal',
      {
        web: onW1,
        nodes: ['w2'],
        choices: { answers: { ...W1_TO_W2.answers, [REHEARSAL]: 'yes' } },
      },
      /nodeLabelGone/,
    ],
    [
      'moves an unchanged service from a lost node without a further choice',
      { web: onW1, live: onW1, down: ['w1'], choices: W1_TO_W2 },
      /^update .* == w2/,
    ],
    [
      'also moves a service that names the lost node by its ID',
      { web: ON_ID_OF_W1, live: ON_ID_OF_W1, down: ['w1'], choices: W1_TO_W2 },
      /^update/,
    ],
    [
      'asks before it moves a service that has changed',
      { web: onW1, live: { ...onW1, image: 'busybox:2' }, down: ['w1'], choices: W1_TO_W2 },
      /^conflict/,
    ],
    [
      'asks before it moves a service from a node that is up',
      { web: onW1, live: onW1, choices: W1_TO_W2 },
      /^conflict/,
    ],
    ['leaves a service whose data is unchanged', { live: {} }, /^leave$/],
    [
      'leaves a service that an earlier restore has placed',
      { live: { constraints: ['node.id==id-w1'] } },
      /^leave$/,
    ],
    [
      'places a service whose data is replaced',
      { live: {}, isChanged: true, choices: { conflict: 'replace' } },
      /^update .*keeps it on w1/,
    ],
    ['ignores an empty volume of the same name', { data: both, emptyOn: 'w1' }, /keeps it on w2/],
    ['adds nothing for an empty volume', { emptyOn: 'w1' }, /^create$/],
    ['needs no node for an empty volume', { emptyOn: 'w1', nodes: ['m1', 'w2'] }, /^create$/],
    ['blocks one task with data on two nodes', { data: both }, /^cannot volumeSplit/],
    [
      'accepts replicas whose nodes all have data',
      { data: both, web: { mode: TWO, constraints: ['node.role==worker'] } },
      /^create$/,
    ],
    ['blocks replicas that could swap nodes', SLOTS, /^cannot volumeSplit .*w1.* w2/],
    [
      'places replicas whose volumes go to one node',
      { ...SLOTS, choices: W1_TO_W2 },
      /^create .*keeps it on w2/,
    ],
    [
      'blocks constraints that exclude the data',
      { web: { constraints: ['node.role==manager'] } },
      /^cannot volumeSplit .*exclude/,
    ],
    ['keeps it on the node of its folder', { isFolder: true, choices: W1_TO_W2 }, /keeps it on w2/],
    ['adds nothing for a folder of replicas', { isFolder: true, web: { mode: TWO } }, /^create$/],
    [
      'blocks replicas that do not fit on the node',
      { web: { mode: TWO }, maxReplicas: 1 },
      /^cannot volumeSplit .*only 1 of its 2/,
    ],
    [
      'places replicas that fit on the node',
      { web: { mode: TWO }, maxReplicas: 2 },
      /keeps it on w1/,
    ],
    ['blocks data on a drained node', { drained: 'w1' }, /^cannot volumeSplit .*drained/],
    [
      'blocks a volume that is named after a replaced node',
      { web: { volumes: ['data-{{.Node.Hostname}}'] }, data: { w1: 'data-w1' }, choices: W1_TO_W2 },
      /^cannot volumeSplit .*another volume/,
    ],
  ];
  for (const [title, scene, expected] of cases) {
    it(title, () => {
      const change = planObjects(inputOf(scene)).find(({ kind }) => kind === 'service');
      assert.match(
        [change?.action, change?.code, change?.reason].filter(Boolean).join(' '),
        expected,
      );
    });
  }

  it('names the node on which a volume is created', () => {
    const changes = planObjects(inputOf({ choices: W1_TO_W2 }));
    assert.ok(changes.map(overwrittenName).includes('volume/w2/data'));
  });

  it('proposes one node for the volumes of replicas, if they fit on it', () => {
    const proposalsFor = (scene: Scene) => {
      const input = inputOf(scene);
      return splitDataNotices(planObjects(input), emptyPlanning(input))
        .flatMap(({ questions = [] }) => questions)
        .map(({ answer, value }) => `${answer}=${value}`);
    };
    assert.deepEqual(proposalsFor(SLOTS), ['node:w2=w1']);
    assert.deepEqual(proposalsFor({ ...SLOTS, drained: 'w1' }), ['node:w1=w2']);
    assert.deepEqual(proposalsFor({ ...SLOTS, maxReplicas: 1 }), []);
  });

  it('warns if only the data is restored, and the service may run elsewhere', () => {
    const warningsFor = (live: ServiceShape) => {
      const input = inputOf({
        live,
        isChanged: true,
        choices: { conflict: 'replace', only: [{ kind: 'volume', name: 'data' }] },
      });
      return keptServiceNotices(planObjects(input), emptyPlanning(input)).map(({ code }) => code);
    };
    assert.deepEqual(warningsFor({}), ['swarm.awayFromData']);
    assert.deepEqual(warningsFor({ constraints: ['node.id==id-w1'] }), []);
  });
});

describe('a service whose half-restored volume is on a lost node', () => {
  const id = 'volume/w1/data';
  const user = {
    id: 'service/web',
    name: 'service web',
    places: [id],
    state: { service: 'id-web', name: 'web' },
  };
  const record: RestoreRecord = {
    version: 1,
    id: '',
    since: '',
    hasEnded: true,
    users: [user],
    marks: [{ id }],
    completed: [],
    finish: [],
    back: [],
  };
  const cases: [string, ServiceShape, RegExp][] = [
    ['is kept on the replacement', {}, /become node.hostname == w2\.$/],
    ['loses a constraint for that node', ON_ID_OF_W1, /become node.hostname == w2\.$/],
    ['keeps the other nodes for its replicas', { mode: TWO }, /become node.hostname != w1\.$/],
    ['does not move without its other volume', { volumes: ['data', 'more'] }, /all its volumes/],
  ];
  for (const [title, live, expected] of cases) {
    it(title, () => {
      const choices = { ...W1_TO_W2, only: [{ kind: 'volume', name: 'data' }] };
      const scene = inputOf({ live, down: ['w1'], choices });
      const input = { ...scene, target: { ...scene.target, records: [record] } };
      const [notice] = keptServiceNotices(planObjects(input), emptyPlanning(input));
      assert.match(notice?.detail ?? '', expected);
    });
  }

  it('does not move without its folder', () => {
    const choices = { ...W1_TO_W2, only: [{ kind: 'volume', name: 'data' }] };
    const scene = inputOf({ live: {}, down: ['w1'], choices });
    const folders = inputOf({ isFolder: true }).source.definitions.filter(
      ({ kind }) => kind === 'folder',
    );
    const web = scene.target.definitions.find(({ kind }) => kind === 'service');
    objectAt(web?.value, 'Spec', 'TaskTemplate', 'ContainerSpec').Mounts = [
      { Type: 'volume', Source: 'data', Target: '/v' },
      { Type: 'bind', Source: '/data', Target: '/f' },
    ];
    const source = { ...scene.source, definitions: [...scene.source.definitions, ...folders] };
    const input = { ...scene, source, target: { ...scene.target, records: [record] } };
    const [notice] = keptServiceNotices(planObjects(input), emptyPlanning(input));
    assert.match(notice?.detail ?? '', /all its volumes and folders/);
  });

  it('gets a constraint when it is restored to the only node that is left', () => {
    const changes = planObjects(inputOf({ down: ['m1', 'w1'], choices: W1_TO_W2 }));
    assert.match(changes.find(({ kind }) => kind === 'service')?.reason ?? '', /keeps it on w2/);
  });
});

describe('the proposed replacement of a node', () => {
  const proposals = (missing: string[], scene: Scene) =>
    replacementQuestions(missing, inputOf(scene)).map(({ value }) => value);

  it('is a new worker before an old one, and no dead node is offered', () => {
    const [question] = replacementQuestions(
      ['w1'],
      inputOf({ nodes: [...SAVED_NODES, 'w3', 'w4'], down: ['w1', 'w3'] }),
    );
    assert.equal(question?.value, 'w4');
    assert.deepEqual(
      question.options?.map(({ value }) => value),
      ['w4', 'w2', 'm1'],
    );
  });

  it('differs for each lost node', () => {
    assert.deepEqual(proposals(SAVED_NODES, { nodes: ['m7', 'w8', 'w9'] }), ['m7', 'w8', 'w9']);
    const choices = { answers: { 'node:w1': 'w8' } };
    assert.deepEqual(proposals(['w2'], { nodes: ['m1', 'w8', 'w9'], choices }), ['w9']);
  });

  it('is no drained node', () => {
    assert.deepEqual(proposals(['w1'], { down: ['w1'], drained: 'w2' }), ['m1']);
  });

  it('is absent for a node that is up', () => {
    assert.deepEqual(proposals(['w1'], {}), [undefined]);
  });
});

describe('a task after a restore', () => {
  const global = { web: { mode: { Global: {} } } };
  const folder = { web: { mode: TWO }, isFolder: true, data: { w1: 'data', w2: 'data' } };
  const three = { ...SLOTS, data: { w1: 'data-1', w2: 'data-2', m1: 'data-3' } };
  /** Each has the nodes of the tasks, in the order of their slots. */
  const cases: [string, Scene, string[], RegExp?][] = [
    ['finds the volume of its slot', SLOTS, ['w1', 'w2']],
    ['needs the volume of its own slot', SLOTS, ['w1', 'w1'], /runs on w1, .* data-2 is on w2/],
    ['of a global service may start empty on a further node', global, ['w1', 'w2']],
    ['of a global service misses data that no task has', global, ['w2'], /is on w1/],
    ['finds its folder', folder, ['w2', 'w1']],
    ['misses the folder of other nodes', folder, ['w1', 'm1'], /runs on m1, .* \/data is on/],
    ['may have the data that the backup lacks', { lackingOn: 'w2' }, ['w2']],
    ['misses data of which the backup has a part', { lackingOn: 'w2' }, ['m1'], /is on w1/],
    [
      'misses its data on an empty volume',
      { data: folder.data, emptyOn: 'w2' },
      ['w2'],
      /is on w1/,
    ],
    [
      'misses the volume after a gap in the slots',
      { ...SLOTS, data: { w1: 'data-1', w2: 'data-3' } },
      ['w1', 'w2'],
      /no task mounts the restored data-3/,
    ],
    [
      'does not count the old volume in a gap',
      { ...three, idle: ['volume/w2/data-2'] },
      ['w1', 'w2'],
      /no task mounts the restored data-3/,
    ],
    ['does not miss the volume of a removed replica', three, ['w1', 'w2']],
  ];
  for (const [title, scene, nodes, expected = /^$/] of cases) {
    it(title, () => {
      const input = inputOf(scene);
      const web = input.source.definitions.find(({ kind }) => kind === 'service') ?? assert.fail();
      const [mount = assert.fail()] = localMountsOf(web, emptyPlanning(input));
      const tasks = nodes.map((name, index) => ({
        NodeID: `id-${name}`,
        ...(scene !== global && { Slot: index + 1 }),
      }));
      assert.match(dataProblem(tasks, mount, input.target.nodes) ?? '', expected);
    });
  }

  it('has the reason of the swarm if it is pending or rejected', () => {
    assert.match(
      pendingProblem([{ Status: { State: 'pending', Err: 'no suitable node' } }]) ?? '',
      /no suitable node/,
    );
    assert.match(
      rejectionProblem([{ Status: { State: 'rejected', Err: 'No such image' } }]) ?? '',
      /No such image/,
    );
  });
});

describe('a folder with the same path on several nodes', () => {
  const ON_W2 = 'node.hostname==w2';
  const inputWith = (constraint: string) =>
    inputOf({ isFolder: true, web: { constraints: [constraint] } });

  function stoppedFor(constraint: string, taskNode = 'w2', destructive = false): string[] {
    const input = inputWith(constraint);
    const { definitions } = input.source;
    const folder = definitions.find(({ id }) => id === 'folder/w1/data');
    assert.ok(folder);
    const target = { ...input.target, definitions, taskNodes: new Map([['web', [taskNode]]]) };
    const change = { ...folder, action: 'update', chosen: true, destructive } as const;
    return usersOf(change, folder, emptyPlanning({ ...input, target })).services;
  }

  it('is filled without stopping a service that is kept off its node', () => {
    assert.deepEqual(stoppedFor(ON_W2), []);
  });

  it('stops a service that may run there, has a task there, or may share replaced files', () => {
    assert.deepEqual(stoppedFor('node.role==worker'), ['web']);
    assert.deepEqual(stoppedFor(ON_W2, 'w1'), ['web']);
    assert.deepEqual(stoppedFor(ON_W2, 'w2', true), ['web']);
  });

  it('is needed by a stack only where its services may run', () => {
    const places = ['folder/w1/data', 'folder/w2/data'];
    const neededWith = (constraint: string) => {
      const all = inputWith(constraint).source.definitions.map((saved) => ({
        ...saved,
        stack: 'shop',
      }));
      const stacks = stackAmounts(all, places, new Map([['folder/w2/data', []]]));
      return stacks['stack/shop']?.needs?.filter((id) => places.includes(id));
    };
    assert.deepEqual(neededWith(ON_W2), ['folder/w2/data']);
    assert.deepEqual(neededWith('node.role==worker'), places);
  });
});

describe('the advice to remove a node', () => {
  it('is given only if the node is down and replaced', () => {
    const textFor = (scene: Scene) => nodeRemovalText('w1', inputOf(scene));
    assert.match(textFor({ down: ['w1'], choices: W1_TO_W2 }) ?? '', /"docker node rm w1"/);
    assert.equal(textFor({ down: ['w1'] }), undefined);
    assert.equal(textFor({ choices: W1_TO_W2 }), undefined);
  });
});
