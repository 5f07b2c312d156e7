import type { SetupQuestion, SystemDefinition } from '../../core/ports';
import { addressProblem } from '../shared/http/address';
import {
  TLS_PATH_FIELDS,
  unencryptedWarnings,
  UNVERIFIED_TLS_WARNING,
} from '../shared/http/fields';
import { addressQuestion, loginQuestions, tlsQuestion } from '../shared/http/questions';
import { configuredAddresses, etcdConnectionSchema, TLS_VARIABLES } from './api/fields';
import { etcdCapabilities } from './capabilities';
import { restoreSteps } from './restore/steps';
import { factsOfOrigin } from './snapshot/facts';
import { etcdFormatInfo } from './snapshot/formatInfo';

const setup: readonly SetupQuestion[] = [
  addressQuestion({
    field: 'address',
    title: 'Address',
    prompt: 'Client address of a member.',
    value: 'https://127.0.0.1:2379',
    problem: addressProblem,
    reaches: true,
  }),
  tlsQuestion(),
  {
    kind: 'choice',
    title: 'Login',
    prompt: 'Does etcd ask for a password?',
    options: [
      { label: 'No password', detail: 'As for Kubernetes', anonymous: true },
      {
        label: 'User and password',
        ask: loginQuestions('user', 'password', 'A user with the role "root".'),
      },
    ],
  },
];

export const etcd: SystemDefinition = {
  id: 'etcd',
  title: 'etcd',
  // A snapshot shows the objects that Kubernetes has stored in it.
  buildsOn: 'kubernetes',
  icon: 'table',
  schema: etcdConnectionSchema,
  secretFields: ['password'],
  secretVariables: ['ETCDCTL_USER', 'ETCDCTL_PASSWORD'],
  settingVariables: ['ETCDCTL_ENDPOINTS', ...Object.values<string>({ ...TLS_VARIABLES })],
  addressVariables: ['ETCDCTL_ENDPOINTS'],
  pathFields: TLS_PATH_FIELDS,
  capabilities: etcdCapabilities,
  format: etcdFormatInfo,
  countTitles: { Key: 'Keys' },
  setup,
  find: async (env) => (await import('./find')).findEtcd(env),
  secretBinding(connection) {
    const entry = etcdConnectionSchema.parse(connection);
    const where = configuredAddresses(entry).join(', ') || 'the addresses in ETCDCTL_ENDPOINTS';
    return entry.insecureSkipVerify ? `${where} (certificate not verified)` : where;
  },
  warnings(connection) {
    const entry = etcdConnectionSchema.parse(connection);
    const remote = configuredAddresses(entry).filter((address) => address.startsWith('http'));
    return [
      ...(entry.insecureSkipVerify ? [UNVERIFIED_TLS_WARNING] : []),
      ...unencryptedWarnings('The snapshots are', ...remote),
    ];
  },
  manualRestoreSteps({ plain, connection, version, backup }) {
    const facts = { ...factsOfOrigin(backup?.source), version };
    const { steps, check } = restoreSteps(facts, plain, etcdConnectionSchema.parse(connection));
    return check ? [...steps, check] : steps;
  },
  loadRehearsal: async () => (await import('./restore/rehearsal')).startRehearsalSystem,
  checkRehearsal: async (env) => (await import('./restore/temporaryEtcd')).checkRehearsal(env),
  rehearsalNeedsRoot: true,
  load: async () => (await import('./adapter')).createEtcdAdapter,
};
