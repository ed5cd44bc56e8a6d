import SlipwayCommands

SlipwayMain.start(commit: buildCommit)
