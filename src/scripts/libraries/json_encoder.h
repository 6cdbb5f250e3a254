// JsonEncoder: writes the value on the top of Lua's stack as JSON.
//
// Failure   Lua errors: a value that JSON cannot express, or one that is nested too deeply.
#pragma once

#include "scripts/libraries/json_options.h"
#include "scripts/libraries/text.h"

namespace banyan::scripts {

class JsonEncoder {
 public:
  JsonEncoder(lua_State* lua, const JsonOptions& options, Text& text)
      : lua_(lua), options_(options), text_(text) {}

  void value();

 private:
  void table();
  // Returns 0 if the table is to be encoded as an object.
  int array_length();
  void array(int length);
  void object();
  void number(double value);
  void invalid_number(double value);
  void string(Bytes value);
  void refuse(int type, const char* reason);

  lua_State* lua_;
  const JsonOptions options_;
  Text& text_;
  int depth_ = 0;
};

}  // namespace banyan::scripts
