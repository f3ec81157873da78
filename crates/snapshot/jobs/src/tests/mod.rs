mod objects;
mod outcomes;
