// The seeds of a world that once failed. They stand in sim/seeds, and every run of the tests has
// them.
//
// Threads   None.
#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "sim/worlds/registry.h"

namespace banyan::sim {

inline void expect_failed_seeds_to_hold(const std::string& world) {
  std::ifstream file("sim/seeds/" + world + ".txt");
  ASSERT_TRUE(file) << "run it from the folder of the source";
  int count = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    ++count;
    const Result<> result = find_world(world)->run(std::stoull(line), false);
    EXPECT_TRUE(result) << "dev sim " << world << " --seed " << line << "\n"
                        << result.error().describe();
  }
  EXPECT_GT(count, 0);
}

}  // namespace banyan::sim
