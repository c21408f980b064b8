// The public interface of weir-client.
export { Site, type SiteOptions } from './site.js';
export { WeirError } from './error.js';
export type { Ack, Room, RoomEvents, RoomOptions } from './chat/room.js';
export type { UploadProgress } from './upload/sender.js';
export type { UploadOptions } from './upload/uploads.js';
export type * as Chat from './chat/events.js';
export type * as Api from './api/generated.js';
