import type { SetupQuestion, SystemDefinition } from '../../core/ports';
import { TLS_PATH_FIELDS } from '../shared/http/fields';
import { addressQuestion, tlsQuestion, tokenChoices } from '../shared/http/questions';
import { addressProblem, normalizeAddress } from '../shared/http/address';
import { DEFAULT_ADDRESS } from './api/address';
import { connectionWarnings, nomadConnectionSchema, TLS_VARIABLES } from './api/fields';
import { nomadCapabilities } from './capabilities';
import { manualRestoreSteps } from './restore/manualSteps';
import { nomadFormatInfo } from './formatInfo';

const setup: readonly SetupQuestion[] = [
  addressQuestion({
    field: 'address',
    title: 'Address',
    prompt: 'Address of a Nomad agent.',
    placeholder: 'https://nomad.example.com:4646',
    value: DEFAULT_ADDRESS,
    problem: addressProblem,
    reaches: true,
  }),
  tlsQuestion(),
  {
    kind: 'choice',
    title: 'ACL token',
    prompt: 'Where ACLs are enabled, a management token can back up and restore.',
    options: [
      { label: 'No token', detail: 'Only for a cluster without ACLs', anonymous: true },
      ...tokenChoices('ACL token', 'NOMAD_TOKEN'),
    ],
  },
];

/** The definition of HashiCorp Nomad: everything that needs no connection. */
export const nomad: SystemDefinition = {
  id: 'nomad',
  title: 'HashiCorp Nomad',
  icon: 'layers',
  schema: nomadConnectionSchema,
  secretFields: ['token', 'httpAuth'],
  secretVariables: ['NOMAD_TOKEN', 'NOMAD_HTTP_AUTH'],
  settingVariables: ['NOMAD_ADDR', 'NOMAD_REGION', ...Object.values<string>({ ...TLS_VARIABLES })],
  addressVariables: ['NOMAD_ADDR'],
  pathFields: TLS_PATH_FIELDS,
  capabilities: nomadCapabilities,
  format: nomadFormatInfo,
  countTitles: {
    Job: 'Jobs',
    Namespace: 'Namespaces',
    Node: 'Clients',
    ACLPolicy: 'ACL policies',
    ACLRole: 'ACL roles',
    ACLToken: 'ACL tokens',
  },
  errorLabels: { 'nomad.wrongRegion': 'wrong region' },
  setup,
  find: async (env) =>
    (await import('../shared/raft/find')).findServer(
      {
        product: 'nomad',
        addressVariable: 'NOMAD_ADDR',
        port: 4646,
        tlsVariables: TLS_VARIABLES,
        tokenVariable: 'NOMAD_TOKEN',
      },
      env,
    ),
  secretBinding(connection) {
    const { address, insecureSkipVerify } = nomadConnectionSchema.parse(connection);
    const where = address === undefined ? 'the address in NOMAD_ADDR' : normalizeAddress(address);
    return insecureSkipVerify ? `${where} (certificate not verified)` : where;
  },
  warnings: (connection) => connectionWarnings(nomadConnectionSchema.parse(connection)),
  manualRestoreSteps,
  loadRehearsal: async () => (await import('./rehearsal')).startRehearsalSystem,
  checkRehearsal: async (env) => (await import('./rehearsal')).checkRehearsal(env),
  rehearsalNeedsRoot: true,
  load: async () => (await import('./adapter')).createNomadAdapter,
};
