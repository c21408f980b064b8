// The public interface of weir-client.
export { Site, type SiteOptions } from './site.js';
export { WeirError } from './error.js';
export type { Ack, Room, RoomEvents, RoomOptions } from './chat/room.js';
export type * as Chat from './chat/events.js';
export type * as Api from './api/generated.js';
