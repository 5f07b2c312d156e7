import * as z from 'zod';
import { type ToolName, tools } from '../../ids';
import { compareTool, historyTool } from './changeTools';
import { backupsTool, verdictsTool } from './clusterTools';
import { nameOf } from './lookup';
import { restorePlanTool } from './planTool';
import { shownTime } from './results';
import { searchTool } from './searchTool';
import { inputText, type Tool, type ToolContext } from './tool';

export const TOOLS: Readonly<Record<ToolName, Tool>> = {
  [tools.verdicts]: verdictsTool,
  [tools.backups]: backupsTool,
  [tools.search]: searchTool,
  [tools.history]: historyTool,
  [tools.compare]: compareTool,
  [tools.restorePlan]: restorePlanTool,
};

/** Adds the time to the result, because a model has no clock. */
export async function runTool(name: ToolName, input: unknown, given: Omit<ToolContext, 'zone'>) {
  const context = { ...given, zone: zoneOf(input, given) };
  const result = await TOOLS[name].run(input, context);
  return { now: shownTime(context.now.getTime(), context), timeZone: context.zone, ...result };
}

/** The cluster's zone, as on the command line. Clusters with different zones are shown in UTC. */
function zoneOf(input: unknown, context: Pick<ToolContext, 'entries'>): string {
  const name = z.object({ cluster: inputText }).safeParse(input).data?.cluster;
  const asked = context.entries.filter(
    (one) => name === undefined || nameOf(one, context) === name,
  );
  const [zone = 'UTC', other] = new Set(
    asked.map(({ config }) => config.policy?.timeZone ?? 'UTC'),
  );
  return other === undefined ? zone : 'UTC';
}
