import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { NodeOptions } from '../../../src/index.ts';
import { RECEIVE_BUFFER_BYTES } from '../../../src/platform/network/udp-socket.ts';
import { obey } from '../../support/obey.ts';

// The floor: a program that receives datagrams in a voter's place, and does nothing with them.
const [host, port] = (JSON.parse(process.argv[2]!) as NodeOptions).bind!.split(':');
const socket = createSocket({ type: 'udp4', recvBufferSize: RECEIVE_BUFFER_BYTES }, () => {});
await once(socket.bind(Number(port), host), 'listening');
obey({ report: () => null });
