import SimulatedProgram
import SlipwayCommands

SlipwayMain.start { try Simulation.stage($0, $1) }
