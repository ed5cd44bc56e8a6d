import SimulatedProgram
import SlipwayCommands

SlipwayMain.start { try Simulation.overrides($0, $1) }
