// Reads the description of a deployment on plain machines from its file.
//
// Threads   None.
// Failure   The error names the file, and the line if there is one.
#pragma once

#include "base/text_file.h"
#include "deploy/reading.h"
#include "deploy/yaml/yaml.h"

namespace banyan::deploy {

inline Result<Description> read_description_file(Files& files, const std::string& path) {
  TRY(const std::string bytes, read_whole_file(files, path));
  TRY_IN(const Tree tree, read_yaml(bytes), path);
  TRY_IN(Description description, read_description(tree, Platform::machines), path);
  return description;
}

}  // namespace banyan::deploy
