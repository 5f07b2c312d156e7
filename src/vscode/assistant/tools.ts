import { tools } from '../../ids';
import type { ToolName } from '../../ids';
import { compareTool, historyTool } from './changeTools';
import { backupsTool, verdictsTool } from './clusterTools';
import { restorePlanTool } from './planTool';
import { shownTime } from './results';
import { searchTool } from './searchTool';
import type { Tool, ToolContext } from './tool';

export const TOOLS: Readonly<Record<ToolName, Tool>> = {
  [tools.verdicts]: verdictsTool,
  [tools.backups]: backupsTool,
  [tools.search]: searchTool,
  [tools.history]: historyTool,
  [tools.compare]: compareTool,
  [tools.restorePlan]: restorePlanTool,
};

/** Adds the time to the result, because a model has no clock. */
export async function runTool(name: ToolName, input: unknown, context: ToolContext) {
  const result = await TOOLS[name].run(input, context);
  return { now: shownTime(context.now.getTime(), context), timeZone: context.zone, ...result };
}
