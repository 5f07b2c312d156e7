import {
  backupFolderPlanCodes,
  configPlanCodes,
  corePlanCodes,
  type PlanTables,
  policyPlanCodes,
  snapshotPlanCodes,
} from '../../../src/core/model/planCodes';
import { databasePlanCodes, passwordPlanCodes } from '../../../src/databases/planCodes';
import { consulPlanCodes } from '../../../src/systems/consul/planCodes';
import { dcosPlanCodes } from '../../../src/systems/dcos/planCodes';
import { dockerPlanCodes } from '../../../src/systems/docker/planCodes';
import { etcdPlanCodes } from '../../../src/systems/etcd/planCodes';
import { kubernetesPlanCodes } from '../../../src/systems/kubernetes/planCodes';
import { nomadPlanCodes } from '../../../src/systems/nomad/planCodes';
import { ucpPlanCodes } from '../../../src/systems/ucp/planCodes';
import { upsunPlanCodes } from '../../../src/systems/upsun/planCodes';
import { vaultPlanCodes } from '../../../src/systems/vault/planCodes';
import { contents, prose } from './markdown';

interface PlanTable {
  lines: Record<string, string>;
  answers?: Record<string, string>;
}

const TABLES: Record<keyof PlanTables, PlanTable> = {
  config: configPlanCodes,
  consul: consulPlanCodes,
  core: corePlanCodes,
  database: databasePlanCodes,
  dcos: dcosPlanCodes,
  etcd: etcdPlanCodes,
  hashicorpVault: vaultPlanCodes,
  kubernetes: kubernetesPlanCodes,
  nomad: nomadPlanCodes,
  password: passwordPlanCodes,
  policy: policyPlanCodes,
  snapshot: snapshotPlanCodes,
  swarm: dockerPlanCodes,
  ucp: ucpPlanCodes,
  upsun: upsunPlanCodes,
  vault: backupFolderPlanCodes,
};

export function planCodesPage(): string {
  const sections = Object.entries(TABLES).map(([area, table]) => section(area, table));
  return `# Plan codes and answers

Each line of a plan has a stable code, which \`--json\` prints. If a plan offers to accept a line, use \`--accept CODE\`.
To answer a question of a plan in advance, use \`--answer NAME=VALUE\`.

A line can also have an [error code](errors.md). Codes that start with \`swarm\` apply to all of Docker, and those with \`vault\` to the backup folder.

${contents(Object.keys(TABLES))}

${sections.join('\n\n')}
`;
}

function section(area: string, { lines, answers = {} }: PlanTable): string {
  const codes = Object.entries(lines).map(
    ([name, text]) => `- \`${area}.${name}\`: ${prose(text)}`,
  );
  const names = Object.entries(answers).map(
    ([name, text]) => `- \`${name.replace(/:$/, ':NAME')}\`: ${prose(text)}`,
  );
  const answerLines = names.length === 0 ? [] : ['', 'Answers:', '', ...names];
  return [`## ${area}`, '', ...codes, ...answerLines].join('\n');
}
