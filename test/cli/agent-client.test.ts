import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { AgentClient } from '../../cli/client/agent-client.ts';
import { defaultSocket, listenAt } from '../../cli/control/sockets.ts';

it('an agent that ends while it is asked is reported without advice on flags that nobody gave', async () => {
  const name = `ending-${process.pid}`;
  const server = createServer();
  await listenAt(server, defaultSocket(name, 'default'));
  const agent = await AgentClient.find({ name });
  await new Promise((closed) => server.close(closed));
  await expect(agent.view('/leader', () => true)).rejects.toThrow(
    `the agent ${name} has just ended`,
  );
});
