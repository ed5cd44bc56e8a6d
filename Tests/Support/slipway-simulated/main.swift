import SimulatedProgram

try Simulation.start()
