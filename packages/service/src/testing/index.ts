export { type ServiceWorkload, type SimulatedWrite, simulateService } from "./simulate-service.ts";
